using System.Buffers.Binary;

namespace ActorBroker.Queues.Bus;

/// <summary>A lock token names its message and its first deadline, so that a new leader can honor it without stored locks.</summary>
/// <remarks>The bytes are the sequence number (6), the delivery count (1), the deadline in seconds (4), and random ones (5).</remarks>
internal static class LockTokens
{
    private const long SequenceMask = (1L << 48) - 1;

    public static Guid Create(BusEntry entry, long untilMs, Random random)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], random.NextInt64());
        BinaryPrimitives.WriteInt64LittleEndian(bytes, (entry.Sequence & SequenceMask) | ((long)(byte)entry.DeliveryCount << 48));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[7..], (uint)(untilMs / 1000));
        return new(bytes);
    }

    public static (long Sequence, byte DeliveryCount, long UntilMs) Read(Guid token)
    {
        Span<byte> bytes = stackalloc byte[16];
        token.TryWriteBytes(bytes);
        return (
            BinaryPrimitives.ReadInt64LittleEndian(
                bytes) & SequenceMask, bytes[6], BinaryPrimitives.ReadUInt32LittleEndian(bytes[7..]) * 1000L);
    }
}
