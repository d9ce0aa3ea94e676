using System.Text;

namespace ActorBroker.Engine.Remoting;

/// <summary>Follows one connection's frames and says which of them a node would not send. One thread at a time. Source of the formats: Akka.NET's <c>WireFormats.proto</c>.</summary>
internal sealed class SystemMessageGuard(SystemMessageOrders orders)
{
    private const ulong NoSequence = ulong.MaxValue;

    private SystemMessageOrder order = new();

    /// <summary>Gets the peer's address, as <c>system@host:port</c>; null until it has sent Akka.NET's handshake.</summary>
    public string? Peer { get; private set; }

    /// <returns>Why the connection has to end; null when the frame is fine.</returns>
    public string? Refuse(ReadOnlySpan<byte> frame)
    {
        try
        {
            var fields = new ProtobufFields(frame);
            while (fields.Next())
            {
                switch (fields.Field)
                {
                    case 1 when SequenceOf(fields.Content) is { } sequence && !order.Accepts(sequence, frame.Length):
                        return $"its system message {sequence} is out of sequence";
                    case 2 when SenderOf(fields.Content) is var (address, uid):
                        order = orders.Of(address, uid);
                        Peer = address;
                        break;
                }
            }

            return null;
        }
        catch (InvalidDataException e)
        {
            return $"it sent data that violates the Akka.NET protocol: {e.Message}";
        }
    }

    /// <summary>The number of the message in a container; null when it is none of the numbered ones.</summary>
    private static long? SequenceOf(ReadOnlySpan<byte> container)
    {
        long? sequence = null;
        var parts = new ProtobufFields(container);
        while (parts.Next())
        {
            if (parts.Field != 2)
            {
                continue;
            }

            sequence ??= 0; // as Protobuf reads a number that is not there
            var envelope = new ProtobufFields(parts.Content);
            while (envelope.Next())
            {
                sequence = envelope.Field == 5 ? (long)envelope.Number : sequence;
            }
        }

        return sequence == unchecked((long)NoSequence) ? null : sequence;
    }

    /// <summary>Who opens an association; null when the instruction is another one.</summary>
    private static (string Address, ulong Uid)? SenderOf(ReadOnlySpan<byte> instruction)
    {
        (string, ulong)? sender = null;
        var parts = new ProtobufFields(instruction);
        while (parts.Next())
        {
            if (parts.Field != 2)
            {
                continue;
            }

            var (address, uid) = ("", 0UL);
            var info = new ProtobufFields(parts.Content);
            while (info.Next())
            {
                (address, uid) = info.Field switch
                {
                    1 => (AddressOf(info.Content), uid),
                    2 => (address, info.Number),
                    _ => (address, uid),
                };
            }

            sender = (address, uid);
        }

        return sender;
    }

    private static string AddressOf(ReadOnlySpan<byte> origin)
    {
        var (system, host, port) = ("", "", 0UL);
        var parts = new ProtobufFields(origin);
        while (parts.Next())
        {
            switch (parts.Field)
            {
                case 1:
                    system = Encoding.UTF8.GetString(parts.Content);
                    break;
                case 2:
                    host = Encoding.UTF8.GetString(parts.Content);
                    break;
                case 3:
                    port = parts.Number;
                    break;
            }
        }

        return $"{system}@{host}:{port}";
    }
}
