using System.Buffers;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// Splits messages that exceed a frame, and reassembles those of one connection. Not thread-safe.
/// A fragment is a heartbeat of Akka.NET's protocol with two extra Protobuf fields, so a node of an earlier release
/// ignores it and keeps the connection. See <c>docs/formats/control-messages.md</c>.
/// </summary>
internal sealed class MessageFragments
{
    /// <summary>The largest message between nodes. It exceeds what the largest client request can write.</summary>
    public const int MaxMessageBytes = 512 << 20;

    /// <summary>The largest message that fits one frame together with the frame's length prefix.</summary>
    public const int MaxUnsplitBytes = RemotingHocon.MaxFrameBytes - sizeof(int);

    private const int FragmentBytes = 64 << 10;
    private const int MaxOverheadBytes = 16;
    private const int RemainingField = 14;
    private const int ContentField = 15;

    private ArrayBufferWriter<byte>? received;
    private ulong remaining;

    private static ReadOnlySpan<byte> Heartbeat => PulseFrame.Heartbeat;

    public static bool IsFragment(ReadOnlySpan<byte> frame) => frame.Length > Heartbeat.Length && frame.StartsWith(Heartbeat);

    public static IEnumerable<ByteString> Split(ReadOnlyMemory<byte> message)
    {
        while (!message.IsEmpty)
        {
            var content = message[..Math.Min(FragmentBytes, message.Length)];
            message = message[content.Length..];
            yield return Encode(content, message.Length);
        }
    }

    /// <summary>Adds the next fragment. Returns the message when it is complete, otherwise null.</summary>
    /// <exception cref="InvalidDataException">The fragment is malformed or out of order, or the message is too large.</exception>
    public ByteString? Add(ReadOnlySpan<byte> fragment)
    {
        var fields = new ProtobufFields(fragment[Heartbeat.Length..]);
        var following = fields.Next() && fields.Field == RemainingField
            ? fields.Number
            : throw new InvalidDataException("a message fragment has no length");
        var content = fields.Next() && fields.Field == ContentField
            ? fields.Content
            : throw new InvalidDataException("a message fragment has no content");
        if (following > (ulong)Math.Max(0, MaxMessageBytes - content.Length))
        {
            throw new InvalidDataException($"a fragmented message exceeds the limit of {MaxMessageBytes} bytes");
        }

        if (received is not null && following + (ulong)content.Length != remaining)
        {
            throw new InvalidDataException("a message fragment does not continue the previous fragment");
        }

        received ??= new ArrayBufferWriter<byte>();
        received.Write(content);
        remaining = following;
        if (remaining > 0)
        {
            return null;
        }

        var message = UnsafeByteOperations.UnsafeWrap(received.WrittenMemory);
        received = null;
        return message;
    }

    private static ByteString Encode(ReadOnlyMemory<byte> content, int following)
    {
        using var frame = new MemoryStream(content.Length + MaxOverheadBytes);
        frame.Write(Heartbeat);
        using var output = new CodedOutputStream(frame, leaveOpen: true);
        output.WriteTag(RemainingField, WireFormat.WireType.Varint);
        output.WriteInt32(following);
        output.WriteTag(ContentField, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(UnsafeByteOperations.UnsafeWrap(content));
        output.Flush();
        return UnsafeByteOperations.UnsafeWrap(frame.GetBuffer().AsMemory(0, (int)frame.Length));
    }
}
