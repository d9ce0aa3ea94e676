using System.Net;
using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;
using ActorBroker.Azure.Connections;
using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using ActorBroker.Services.Runtime;
using Amqp.Framing;
using Amqp.Transactions;

namespace ActorBroker.Fuzz.Amqp;

/// <summary>Drives one AMQP 1.0 connection's state machine without a socket, and checks that its output follows the protocol.</summary>
internal sealed class Amqp10FuzzSession
{
    private const int MaxFrameBytes = 1024;

    private static readonly string?[] Addresses =
    [
        "entity", "entity", "queue", "queue", "sessions", "entity/$DeadLetterQueue", "entity/$management", "sessions/$management",
        "topic/Subscriptions/s/$management", "coordinator", "t", "missing", null,
    ];

    private readonly Random random;
    private readonly Amqp10FrameSource source;
    private readonly AmqpFrameSource damage;
    private readonly ConnectionMailbox mailbox;
    private readonly Amqp10Connection connection;
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, ClientLink> links = [];
    private readonly Dictionary<uint, ClientLink?> attached = [];
    private readonly bool isDamaging;
    private byte[] input = [];
    private byte[] transaction = [0];
    private Guid lockToken;
    private uint handles;
    private uint sent;
    private uint receivedFrames;
    private bool hasSkippedHeader;
    private bool hasServerClosed;
    private bool hasSentAll;

    public Amqp10FuzzSession(ServiceContext context, int seed)
    {
        (random, mailbox) = (new(seed), new(EndTurn, error => finished.TrySetException(error)) { ResumesAwaits = true });
        (source, damage, isDamaging) = (new(random), new(random), random.Next(3) == 0);
        var address = new IPEndPoint(IPAddress.Loopback, 1);
        var caller = context.CreateCaller(Caller.Anonymous, context.Self.Groups, address.Address);
        connection = new(new(context, address, address, IsTls: false, _ => Task.FromResult(caller)), mailbox, usesSasl: false);
        finished.Task.ContinueWith(_ => caller.DisposeAsync().AsTask(), TaskScheduler.Default);
    }

    public int Frames { get; private set; }

    public int Deliveries { get; private set; }

    /// <summary>Sends frames until the connection ends. It must finish without any timer.</summary>
    public async Task RunAsync()
    {
        mailbox.Post(() =>
        {
            connection.Start();
            Send(Amqp10FrameSource.Frame(new Open { ContainerId = "fuzz", MaxFrameSize = MaxFrameBytes }));
            Send(Amqp10FrameSource.Frame(new Begin { NextOutgoingId = 0, IncomingWindow = 3, OutgoingWindow = 1000 }));
        });
        for (var steps = random.Next(1, 400); steps > 0 && !finished.Task.IsCompleted && !Volatile.Read(ref hasServerClosed); steps--)
        {
            var stepped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            mailbox.Post(() =>
            {
                stepped.SetResult();
                Step();
            });
            await (steps % 16 == 0 ? Task.Delay(1) : stepped.Task);
        }

        mailbox.Post(() =>
        {
            Send(source.Pick([], Amqp10FrameSource.Frame(new End()), Amqp10FrameSource.Frame(new Close())));
            hasSentAll = true;
        });
        await finished.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    private static void Require(bool condition, string expectation)
    {
        if (!condition)
        {
            throw new InvalidDataException($"Expected {expectation}.");
        }
    }

    private void Send(byte[] bytes) =>
        input = [.. input, .. isDamaging && bytes is not [] && random.Next(60) == 0 ? damage.Damage(bytes) : bytes];

    private void Step()
    {
        Frames++;
        var link = links.Count == 0 || (links.Count < 10 && random.Next(10) == 0) ? null : source.Pick([.. links.Values]);
        if (link is null)
        {
            var address = source.Pick(Addresses);
            foreach (var receives in address?.EndsWith("$management", StringComparison.Ordinal) == true
                ? [false, true]
                : new[] { random.Next(2) == 0 })
            {
                var attach = source.Attach(handles++, address, receives);
                links[attach.LinkName] = new(attach, address);
                Send(Amqp10FrameSource.Frame(attach));
            }
        }
        else if (random.Next(40) == 0)
        {
            Detach(link);
        }
        else if (link.Attach.Role)
        {
            Receive(link);
        }
        else if (link.HasCredit)
        {
            Transfer(link);
        }
    }

    private void Detach(ClientLink link)
    {
        if (links.Remove(link.Attach.LinkName))
        {
            Send(Amqp10FrameSource.Frame(new Detach { Handle = link.Attach.Handle, Closed = true }));
        }
    }

    private DeliveryState InTransaction(Outcome? outcome) => new TransactionalState { TxnId = transaction, Outcome = outcome };

    private void Receive(ClientLink link)
    {
        var first = (uint)Math.Max(0, Deliveries - random.Next(1, 6));
        Send(Amqp10FrameSource.Frame(random.Next(2) == 0
            ? new Flow
            {
                NextIncomingId = receivedFrames, IncomingWindow = source.Pick(
                    0u, 2u, 100u, 100u), NextOutgoingId = sent, OutgoingWindow = 1000,
                Handle = link.Attach.Handle, DeliveryCount = link.Count, LinkCredit = source.Pick(0u, 1u, 5u, uint.MaxValue),
                Drain = random.Next(4) == 0, Echo = random.Next(4) == 0,
            }
            : new Dispose
            {
                Role = true, First = first, Last = first + source.Pick(0u, 3u, uint.MaxValue), Settled = random.Next(2) == 0,
                State = random.Next(8) == 0 ? InTransaction(source.Outcome()) : source.Outcome(),
            }));
    }

    private void Transfer(ClientLink link)
    {
        var (payload, format) = link.Address switch
        {
            "coordinator" => (Amqp10FrameSource.Encode(
            new(source.Pick<object>(new Declare(), new Discharge { TxnId = transaction, Fail = random.Next(4) == 0 }))), 0u),
            { } address when address.EndsWith("$management", StringComparison.Ordinal) => (source.Request(lockToken), 0u),
            _ => random.Next(5) == 0 ? (source.Batch(), SectionDecoder.BatchFormat) : (source.Message(), 0u),
        };
        payload = random.Next(10) == 0 ? damage.Damage(payload) : payload;
        var cut = source.Pick(payload.Length, payload.Length, payload.Length / 2);
        var transfer = new Transfer
        {
            Handle = link.Attach.Handle, DeliveryId = sent++, MessageFormat = format, Settled = random.Next(
                10) == 0, More = cut < payload.Length,
        };
        if (random.Next(8) == 0)
        {
            transfer.State = InTransaction(null);
        }

        Send(Amqp10FrameSource.Frame(transfer, payload[..cut]));
        Send(transfer.More
            ? Amqp10FrameSource.Frame(new Transfer { Handle = transfer.Handle, Aborted = random.Next(10) == 0 }, payload[cut..])
            : []);
    }

    private void EndTurn()
    {
        input = input[connection.Receive(input)..];
        if (hasSentAll && !connection.IsBusy)
        {
            hasSentAll = false;
            connection.OnInputEnded();
        }

        for (connection.EndTurn(); connection.Output.TryTake(out var segment); connection.EndTurn())
        {
            for (ReadOnlySpan<byte> rest = segment[(hasSkippedHeader ? 0 : 8)..]; !rest.IsEmpty;)
            {
                // A damaged open can have changed the limit.
                Require(IncomingFrame.TryRead(rest, isDamaging ? int.MaxValue : MaxFrameBytes, out var frame), "whole frames");
                Check(frame.Body.IsEmpty ? null : TypeCodec.Decode(frame.Body, out _));
                rest = rest[frame.Length..];
            }

            hasSkippedHeader = true;
            connection.OnSent(segment.Count);
            AmqpWriter.Release(segment);
        }

        if (connection.IsFinished)
        {
            finished.TrySetResult();
        }
    }

    private void Check(object? frame)
    {
        Require(!hasServerClosed, "nothing after a close");
        switch (frame)
        {
            case Close close:
                hasServerClosed = true;
                Require(isDamaging || close.Error is null, $"no error on a well-formed connection, got {close.Error}");
                break;
            case Attach attach:
                Require(attached.TryAdd(attach.Handle, links.GetValueOrDefault(attach.LinkName)), "a free handle");
                break;
            case Detach detach:
                Require(attached.Remove(detach.Handle, out var detached), "a detach only after an attach");
                if (detached is not null && !hasSentAll)
                {
                    Detach(detached);
                    mailbox.Post();
                }

                break;
            case Flow { HasHandle: true } flow:
                Require(attached.TryGetValue(flow.Handle, out var link), "flows only on attached links");
                link?.HasCredit = true;
                link?.Count = flow.DeliveryCount;
                break;
            case Transfer transfer:
                Require(attached.TryGetValue(transfer.Handle, out var receiver), "transfers only on attached links");
                receivedFrames++;
                if (transfer.HasDeliveryId && transfer.DeliveryId != Deliveries - 1)
                {
                    Require(transfer.DeliveryId == Deliveries++, "consecutive delivery ids");
                    lockToken = new(transfer.DeliveryTag);
                    receiver?.Count += 1;
                }

                break;
            case Dispose { State: Declared declared }:
                transaction = declared.TxnId;
                break;
        }
    }

    private sealed record ClientLink(Attach Attach, string? Address)
    {
        public bool HasCredit { get; set; }

        public uint Count { get; set; }
    }
}
