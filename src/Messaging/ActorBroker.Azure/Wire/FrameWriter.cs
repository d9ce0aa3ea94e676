using System.Buffers.Binary;
using ActorBroker.Amqp.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Wire;

/// <summary>Encodes the frames of one connection. This class is not thread-safe.</summary>
internal sealed class FrameWriter
{
    /// <summary>The frame size that every peer accepts.</summary>
    public const int MinFrameBytes = 512;

    /// <summary>The most bytes of a transfer frame that are not payload.</summary>
    public const int TransferOverheadBytes = 64;

    public static readonly Accepted Accepted = new();

    [ThreadStatic]
    private static ByteBuffer? scratch;

    /// <summary>Consecutive accepted deliveries, which share one disposition.</summary>
    private (ushort Channel, bool IsReceiver, uint First, uint Last)? accepted;

    public AmqpWriter Output { get; } = new();

    public int MaxFrameBytes { get; set; } = MinFrameBytes;

    /// <summary>Returns an error whose description fits into a frame.</summary>
    public Error ErrorOf(ConditionException error) => new(error.Condition)
    {
        Description = error.Message[..Math.Min(error.Message.Length, Math.Min(2000, (MaxFrameBytes - 128) / 3))],
        Info = null,
    };

    /// <exception cref="ConditionException">The frame exceeds the client's limit.</exception>
    public void Write(ushort channel, DescribedList? performative, ReadOnlySpan<byte> payload = default, byte type = IncomingFrame.AmqpType)
    {
        Flush();
        var buffer = TypeCodec.Reuse(ref scratch);
        buffer.Put([0, 0, 0, 0, IncomingFrame.HeaderBytes / 4, type, (byte)(channel >> 8), (byte)channel]);
        SetLastField(performative);
        performative?.Encode(buffer);
        var size = buffer.WritePos + payload.Length;
        if (size > MaxFrameBytes)
        {
            throw new ConditionException(Conditions.FrameSizeTooSmall, $"A response needs a max-frame-size of at least {size} bytes.");
        }

        BinaryPrimitives.WriteInt32BigEndian(buffer.Buffer, size);
        Output.EncodedFrame(buffer.Written(), payload);
    }

    /// <param name="isReceiver">Whether the server has received the delivery.</param>
    public void WriteDisposition(ushort channel, bool isReceiver, uint id, DeliveryState state, bool isSettled = true)
    {
        if (state is not global::Amqp.Framing.Accepted || !isSettled)
        {
            Write(channel, new Dispose { Role = isReceiver, First = id, Settled = isSettled, State = state });
        }
        else if (accepted is { } run && (run.Channel, run.IsReceiver, run.Last + 1L) == (channel, isReceiver, id))
        {
            accepted = run with { Last = id };
        }
        else
        {
            Flush();
            accepted = (channel, isReceiver, id, id);
        }
    }

    /// <summary>Writes the disposition that has been collected.</summary>
    public void Flush()
    {
        if (accepted is var (channel, isReceiver, first, last))
        {
            accepted = null;
            Write(channel, new Dispose { Role = isReceiver, First = first, Last = last, Settled = true, State = Accepted });
        }
    }

    /// <summary>Has the library write all fields of a list, as Azure does. Python's SDKs index them without checking the count.</summary>
    private static void SetLastField(DescribedList? performative)
    {
        switch (performative)
        {
            case Transfer transfer:
                transfer.Batchable = false;
                break;
            case Dispose disposition:
                disposition.Batchable = false;
                break;
            case Flow flow:
                flow.Properties = null;
                break;
            case Attach { Properties: null } attach:
                // They also merge these properties into their own, without checking for null.
                attach.Properties = new();
                break;
            case Begin begin:
                begin.Properties = null;
                break;
        }
    }
}
