using System.Buffers;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>Adapts a serde by boxing, which leads from a value type to its nullable form without generating code.</summary>
internal sealed class CastingSerde<T, TInner>(Serde<TInner> inner) : Serde<T>
{
    internal override int WindowSuffixLength => inner.WindowSuffixLength;

    public override void Serialize(T value, IBufferWriter<byte> output) => inner.Serialize((TInner)(object)value!, output);

    public override T Deserialize(ReadOnlySpan<byte> bytes) => (T)(object)inner.Deserialize(bytes)!;

    public override Serde<T> ForTopic(string topic, bool isKey) => new CastingSerde<T, TInner>(inner.ForTopic(topic, isKey));

    internal override T Deserialize(ReadOnlySpan<byte> bytes, IReadOnlyList<RecordHeader> headers) =>
        (T)(object)inner.Deserialize(bytes, headers)!;

    internal override RecordHeader[]? WithoutFraming(RecordHeader[]? headers) => inner.WithoutFraming(headers);

    internal override Serde<T> ForState() => new CastingSerde<T, TInner>(inner.ForState());
}
