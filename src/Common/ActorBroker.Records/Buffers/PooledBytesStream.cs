using ActorBroker.Model;

namespace ActorBroker.Records;

/// <summary>The write-only stream that BCL compressors need in front of <see cref="PooledBytes"/>.</summary>
internal sealed class PooledBytesStream(PooledBytes destination) : SequentialStream
{
    public override bool CanRead => false;

    public override void Write(ReadOnlySpan<byte> buffer) => destination.Append(buffer);
}
