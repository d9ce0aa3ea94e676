using System.Buffers.Binary;
using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Transactions;
using Amqp.Types;

namespace ActorBroker.Fuzz.Amqp;

/// <summary>Creates well-formed frames and messages of AMQP 1.0 with random content.</summary>
internal sealed class Amqp10FrameSource(Random random)
{
    private static readonly string[] Operations =
    [
        "schedule-message", "cancel-scheduled-message", "update-disposition", "set-session-state", "renew-lock", "renew-session-lock",
        "peek-message", "get-session-state", "get-message-sessions", "enumerate-rules", "receive-by-sequence-number",
        "batch-delete-messages",
        "add-rule", "remove-rule",
    ];

    public static byte[] Frame(DescribedList performative, byte[]? payload = null)
    {
        var buffer = new ByteBuffer(256, autoGrow: true);
        buffer.Put([0, 0, 0, 0, 2, 0, 0, 0]);
        performative.Encode(buffer);
        buffer.Put(payload);
        BinaryPrimitives.WriteInt32BigEndian(buffer.Buffer, buffer.WritePos);
        return buffer.Written().ToArray();
    }

    public static byte[] Encode(Message message) => message.Encode() is var buffer ? buffer.Buffer[buffer.Offset..buffer.WritePos] : [];

    public T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    public Attach Attach(uint handle, string? address, bool receives)
    {
        var source = new Source { Address = address };
        if (address == "sessions" && random.Next(8) > 0)
        {
            source.FilterSet = new() { [new Symbol("com.microsoft:session-filter")] = Pick(null, "a", "b") };
        }

        return new()
        {
            LinkName = $"link-{handle}", Handle = handle, Role = receives, InitialDeliveryCount = 0, Source = source,
            Target = address == "coordinator" ? new Coordinator() : new Target { Address = address },
            SndSettleMode = Pick(SenderSettleMode.Settled, SenderSettleMode.Unsettled, SenderSettleMode.Mixed),
            RcvSettleMode = Pick(ReceiverSettleMode.First, ReceiverSettleMode.Second),
        };
    }

    public Outcome Outcome() => Pick<Outcome>(
        new Accepted(), new Accepted(), new Released(), new Rejected { Error = new("fuzz") { Info = Annotations() } },
        new Modified { UndeliverableHere = random.Next(2) == 0, MessageAnnotations = Annotations() });

    public byte[] Message()
    {
        var message = new Message
        {
            BodySection = Pick<RestrictedDescribed>(
                new Data { Binary = new byte[Pick(0, 100, 3000)] }, new AmqpValue { Value = Value(0) },
                    new AmqpSequence { List = new List { 1 } }),
            Header = Pick(null, new Header { Ttl = Pick(1u, 60_000u, uint.MaxValue), Priority = 9 }),
            Properties =
                new() { GroupId = Pick("a", "b"), To = Pick("entity", "queue", "t", "missing"), CreationTime = DateTime.UnixEpoch },
            ApplicationProperties = Pick(null, new ApplicationProperties { ["a"] = Value(0), ["b"] = Value(0) }),
            MessageAnnotations = Pick(null, new MessageAnnotations { [new Symbol(Pick("x-opt-partition-key", "x"))] = Value(0) }),
        };
        message.Properties.SetMessageId(Pick<object>("id", 1UL, Guid.Empty));
        return Encode(message);
    }

    public byte[] Batch()
    {
        var buffer = new ByteBuffer(256, autoGrow: true);
        for (var count = random.Next(1, 4); count > 0; count--)
        {
            MessageSections.PutDescriptor(buffer, SectionKind.Data);
            buffer.PutSized(TypeCodes.Binary8, Message());
        }

        return buffer.Written().ToArray();
    }

    /// <summary>Returns a management request with the fields of all operations, of which one has a random value.</summary>
    public byte[] Request(Guid lockToken)
    {
        var fields = new Map
        {
            ["lock-tokens"] = new[] { lockToken }, ["sequence-numbers"] = new[] { random.NextInt64(200) }, ["message-count"] = 3,
            ["from-sequence-number"] = 0L, ["disposition-status"] = Pick("completed", "abandoned", "suspended", "defered"), ["skip"] = 0,
            ["top"] = 5, ["session-id"] = Pick(null, "a"), ["session-state"] = new byte[3], ["receiver-settle-mode"] = Pick(0u, 1u),
            ["messages"] = new List { new Map { ["message"] = Message() } }, ["properties-to-modify"] = Annotations(), ["rule-name"] = "r",
            ["rule-description"] = new Map { ["correlation-filter"] = new Map { ["properties"] = Annotations() } },
        };
        fields[Pick([.. fields.Keys])] = Value(0);
        return Encode(new(fields) { ApplicationProperties = new() { ["operation"] = $"com.microsoft:{Pick(Operations)}" } });
    }

    private Fields Annotations() => new() { [new Symbol("changed")] = Value(0) };

    private object? Value(int depth) => random.Next(depth < 3 ? 8 : 4) switch
    {
        4 => new List { Value(depth + 1), 0 },
        5 => new Map { ["key"] = Value(depth + 1) },
        6 => new DescribedValue(
            new Symbol(Pick("com.microsoft:timespan", "com.microsoft:datetime-offset", "com.microsoft:uri")), Value(depth + 1)),
        7 => Pick<object>(new[] { 1L, 2L }, new[] { "a" }, new global::Amqp.Types.Decimal([0x30, 0x3E, .. new byte[13], 15])),
        _ => Pick<object?>(
            null, true, (byte)1, (short)-1, 7u, -1, long.MaxValue, long.MinValue, ulong.MaxValue, double.NaN, 1.5f, 'x', "", "text",
                new Symbol("s"),
            Guid.Empty, DateTime.UnixEpoch, new byte[] { 0xFF }),
    };
}
