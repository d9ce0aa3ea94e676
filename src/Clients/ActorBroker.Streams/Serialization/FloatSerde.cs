using System.Buffers;
using System.Numerics;

namespace ActorBroker.Streams;

/// <summary>Gives both zeros, and all NaNs, the same bytes as keys of state, because they are equal keys in .NET.</summary>
internal sealed class FloatSerde<T>(Serde<T> binary, bool isState = false, bool normalizes = false) : Serde<T>
    where T : IFloatingPointIeee754<T>
{
    private FloatSerde<T>? state;

    public override void Serialize(T value, IBufferWriter<byte> output) =>
        binary.Serialize(!normalizes ? value : T.IsZero(value) ? T.Zero : T.IsNaN(value) ? T.NaN : value, output);

    public override T Deserialize(ReadOnlySpan<byte> bytes) => binary.Deserialize(bytes);

    public override Serde<T> ForTopic(string topic, bool isKey) => isState && isKey ? new FloatSerde<T>(binary, true, true) : this;

    internal override Serde<T> ForState() => isState ? this : state ??= new(binary, isState: true);
}
