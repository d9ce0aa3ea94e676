using System.Buffers.Binary;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// A heartbeat of Akka.NET's protocol behind an extra Protobuf field, which earlier releases ignore. The field is zero while the sender
/// receives from the recipient, and otherwise the milliseconds since it last did. See <c>docs/formats/control-messages.md</c>.
/// </summary>
internal static class PulseFrame
{
    /// <summary>Field 13, a fixed32.</summary>
    private const byte SilenceTag = 0x6d;
    private const int HeartbeatAt = 1 + sizeof(uint);

    /// <summary>Gets the encoding of <c>instruction { commandType: HEARTBEAT }</c>.</summary>
    public static ReadOnlySpan<byte> Heartbeat => [0x12, 0x02, 0x08, 0x03];

    public static ByteString Encode(TimeSpan silence)
    {
        Span<byte> frame = stackalloc byte[HeartbeatAt + Heartbeat.Length];
        frame[0] = SilenceTag;
        BinaryPrimitives.WriteUInt32LittleEndian(frame[1..], uint.CreateSaturating(silence.TotalMilliseconds));
        Heartbeat.CopyTo(frame[HeartbeatAt..]);
        return ByteString.CopyFrom(frame);
    }

    /// <summary>Returns the reported silence, or null if the frame is not a pulse.</summary>
    public static TimeSpan? TryDecode(ReadOnlySpan<byte> frame) =>
        frame.Length > HeartbeatAt && frame[0] == SilenceTag && frame[HeartbeatAt..].SequenceEqual(Heartbeat)
            ? TimeSpan.FromMilliseconds(BinaryPrimitives.ReadUInt32LittleEndian(frame[1..]))
            : null;
}
