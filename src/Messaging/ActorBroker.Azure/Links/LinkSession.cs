using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Peers;
using Amqp.Framing;
using Amqp.Transactions;
using Amqp.Types;

namespace ActorBroker.Azure.Links;

/// <summary>A session, AMQP 1.0 part 2.5: its links, its windows, and the numbers of its deliveries.</summary>
/// <param name="channel">The server's channel.</param>
internal sealed class LinkSession(LinkHost host, ushort channel, Begin begin)
{
    /// <summary>The window of transfer frames. It is always renewed, because link credit and TCP hold back a client.</summary>
    private const uint Window = 8192;

    private const int MaxNameBytes = 2048;

    private readonly Dictionary<uint, SessionLink> links = [];
    private readonly HashSet<Task> detaching = [];
    private readonly NumberPool handles = new();
    private uint nextIncomingId = begin.NextOutgoingId;
    private uint announcedIncomingId = begin.NextOutgoingId;
    private uint nextOutgoingId;
    private uint nextDeliveryId;
    private long remoteWindow = begin.IncomingWindow;

    /// <summary>The rest of a delivery that has used up the client's window.</summary>
    private (SessionLink Link, ReadOnlyMemory<byte> Payload)? partial;

    private Task? ending;
    private bool hasSentEnd;

    public LinkHost Host => host;

    public ushort Channel => channel;

    public int LinkCount => links.Count;

    public UnsettledDeliveries Unsettled { get; } = new();

    public bool CanTransfer => remoteWindow > 0 && partial is null;

    public void Start(ushort remoteChannel) => Write(new Begin
    {
        RemoteChannel = remoteChannel, NextOutgoingId = nextOutgoingId, IncomingWindow = Window, OutgoingWindow = int.MaxValue,
        HandleMax = uint.MaxValue >> 1,
    });

    /// <exception cref="ConditionException">The frame is an error of the connection.</exception>
    public void Receive(object performative, ReadOnlySpan<byte> payload)
    {
        if (ending is not null)
        {
            return;
        }

        switch (performative)
        {
            case Transfer transfer:
                OnTransfer(transfer, payload);
                break;
            case Dispose { Role: true } disposition:
                OnDisposition(disposition);
                break;
            case Dispose:
                // The server settles what it receives first.
                break;
            case Flow flow:
                OnFlow(flow);
                break;
            case Attach attach:
                OnAttach(attach);
                break;
            case Detach detach:
                OnDetach(detach);
                break;
            default:
                throw new ConditionException(Conditions.IllegalState, $"A session cannot receive {performative.GetType().Name}.");
        }
    }

    public void Tick()
    {
        foreach (var link in links.Values)
        {
            link.Tick();
        }
    }

    /// <summary>Closes all links, and completes when their messages and settlements are stored. It does not throw.</summary>
    public Task EndAsync() => ending ??= EndLinksAsync();

    public void SendEnd(ConditionException? error)
    {
        Write(new End { Error = error is null ? null : host.Frames.ErrorOf(error) });
        hasSentEnd = true;
    }

    public ChannelSummary Describe() => new(
        channel, 0, Unsettled.Count, links.Values.OfType<IncomingLink>()
            .Sum(static link => link.Pending), Confirms: true, IsTransactional: false,
        [.. links.Values.OfType<OutgoingLink>().Where(static link => link.IsAttached).Select(static link => link.Source!.Summarize())
            .OfType<ConsumerSummary>()]);

    public void Write(DescribedList performative)
    {
        if (!hasSentEnd)
        {
            host.Frames.Write(channel, performative);
        }
    }

    public void WriteFlow(Flow flow)
    {
        (flow.NextIncomingId, flow.IncomingWindow, flow.NextOutgoingId, flow.OutgoingWindow) =
            (nextIncomingId, Window, nextOutgoingId, int.MaxValue);
        announcedIncomingId = nextIncomingId;
        Write(flow);
    }

    /// <inheritdoc cref="FrameWriter.WriteDisposition"/>
    public void WriteDisposition(bool isReceiver, uint id, DeliveryState state, bool isSettled = true)
    {
        if (!hasSentEnd)
        {
            host.Frames.WriteDisposition(channel, isReceiver, id, state, isSettled);
        }
    }

    /// <summary>Returns a number that no other link of the connection has.</summary>
    public long TagOf(SessionLink link) => ((long)channel << 32) | link.Handle;

    /// <summary>Sends a delivery. <see cref="CanTransfer"/> must be true.</summary>
    /// <param name="state">Null to send it settled.</param>
    public void Send(OutgoingLink link, byte[] tag, ReadOnlySpan<byte> message, object? state)
    {
        var first = new Transfer { Handle = link.Handle, DeliveryId = nextDeliveryId, DeliveryTag = tag, MessageFormat = 0,
            Settled = state is null };
        if (state is not null)
        {
            Unsettled.Add(new(this, link, nextDeliveryId, state));
        }

        nextDeliveryId++;
        var sent = WriteTransfers(first, message);
        partial = sent < message.Length ? (link, message[sent..].ToArray()) : null;
    }

    public bool HasPartialTransfer(SessionLink link) => partial?.Link == link;

    public void DropPartialTransfer(SessionLink link) => partial = HasPartialTransfer(link) ? null : partial;

    private int WriteTransfers(Transfer transfer, ReadOnlySpan<byte> message)
    {
        var sent = 0;
        do
        {
            var size = Math.Min(message.Length - sent, host.Frames.MaxFrameBytes - FrameWriter.TransferOverheadBytes);
            transfer.More = sent + size < message.Length;
            host.Frames.Write(channel, transfer, message.Slice(sent, size));
            (sent, nextOutgoingId, remoteWindow) = (sent + size, nextOutgoingId + 1, remoteWindow - 1);
        }
        while (transfer.More && remoteWindow > 0);
        return sent;
    }

    private void OnTransfer(Transfer transfer, ReadOnlySpan<byte> payload)
    {
        if (++nextIncomingId - announcedIncomingId >= Window / 2)
        {
            WriteFlow(new());
        }

        if (Find(transfer.Handle) is { } link)
        {
            (link as IncomingLink ?? throw new ConditionException(Conditions.IllegalState, "A receiver cannot send a transfer."))
                .OnTransfer(transfer, payload);
        }
    }

    private void OnDisposition(Dispose disposition)
    {
        var last = disposition.HasField(2) ? disposition.Last : disposition.First;
        var found = Unsettled.Visit(disposition.First, last, disposition, static (delivery, frame) =>
        {
            try
            {
                // A link that is ending has passed on its last settlements.
                if (delivery.Link.IsAttached)
                {
                    delivery.OnDisposition(frame.State, frame.Settled);
                }
            }
            catch (ConditionException error)
            {
                delivery.Link.Fail(error);
            }
        });
        if (found == 0 && disposition is { Settled: false, State: Outcome or TransactionalState })
        {
            // Azure's SDKs then settle through the management node.
            var error = new ConditionException(Conditions.NotFound, "The delivery is already settled, or its link has ended.");
            Write(new Dispose { First = disposition.First, Last = last, Settled = true, State = host.Errors.Reject(error), Role = false });
        }
    }

    private void OnFlow(Flow flow)
    {
        var couldTransfer = CanTransfer;
        remoteWindow = flow.IncomingWindow - (long)Math.Max(0, (int)(nextOutgoingId - flow.NextIncomingId));
        if (remoteWindow > 0 && partial is var (link, rest))
        {
            var sent = WriteTransfers(new() { Handle = link.Handle }, rest.Span);
            partial = sent < rest.Length ? (link, rest[sent..]) : null;
            link.Wake();
        }

        if (CanTransfer && !couldTransfer)
        {
            foreach (var waiting in links.Values.OfType<OutgoingLink>())
            {
                waiting.Wake();
            }
        }

        if (flow.HasHandle)
        {
            Find(flow.Handle)?.OnFlow(flow);
        }
        else if (flow.Echo)
        {
            WriteFlow(new());
        }
    }

    private void OnAttach(Attach attach)
    {
        // RabbitMQ forgets a link that it refuses, so some of its clients use the handle again without a detach.
        if (attach.HasField(1) && links.GetValueOrDefault(attach.Handle) is { HasSentDetach: true })
        {
            OnDetach(new() { Handle = attach.Handle, Closed = true });
        }

        if (attach.LinkName is null || !attach.HasField(1) || links.ContainsKey(attach.Handle))
        {
            throw attach.LinkName is null || !attach.HasField(1)
                ? new ConditionException(Conditions.InvalidField, "An attach needs a name and a handle.")
                : new(Conditions.HandleInUse, $"The handle {attach.Handle} is already attached.");
        }

        // Even a refusal repeats the name.
        if (System.Text.Encoding.UTF8.GetByteCount(attach.LinkName) > Math.Min(MaxNameBytes, host.Frames.MaxFrameBytes - 128))
        {
            throw new ConditionException(Conditions.InvalidField, $"A link's name must fit into a frame, and into {MaxNameBytes} bytes.");
        }

        // A refused link exists until the client detaches it.
        if (host.Links >= 2L * host.MaxLinks || handles.InUse > begin.HandleMax)
        {
            throw ConditionException.OverLimit("The connection has too many links, or has not detached those that were refused.");
        }

        var link = links[attach.Handle] = attach.Role
            ? new OutgoingLink(this, attach, handles.Take())
            : new IncomingLink(this, attach, handles.Take());
        host.Links++;
        link.Start();
    }

    private void OnDetach(Detach detach)
    {
        if (Find(detach.Handle) is { } link)
        {
            links.Remove(detach.Handle);
            detaching.RemoveWhere(static task => task.IsCompleted);
            detaching.Add(DetachAsync(link, detach.Closed));
        }
    }

    private async Task DetachAsync(SessionLink link, bool isClosed)
    {
        await link.DetachAsync(isClosed);
        handles.Return(link.Handle);
        host.Links--;
    }

    private async Task EndLinksAsync()
    {
        partial = null;
        await Task.WhenAll([.. detaching, .. links.Values.Select(static link => link.EndAsync())]);
        host.Links -= links.Count;
    }

    private SessionLink? Find(uint handle)
    {
        if (!links.TryGetValue(handle, out var link))
        {
            Fail(new(Conditions.UnattachedHandle, $"The handle {handle} is not attached."));
        }

        return link;
    }

    private void Fail(ConditionException error)
    {
        SendEnd(error);
        _ = EndAsync();
    }
}
