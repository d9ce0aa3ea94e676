using ActorBroker.Amqp.Channels;
using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Routing;
using ActorBroker.Queues.Messages;
using Amqp.Framing;
using Amqp.Transactions;

namespace ActorBroker.Azure.Links;

/// <summary>A link on which the client receives. It keeps the client's credit, AMQP 1.0 part 2.6.7.</summary>
internal sealed class OutgoingLink(LinkSession session, Attach request, uint handle) : SessionLink(session, request, handle), ISourceLink
{
    private Attachment<LinkSource>? source;
    private uint deliveryCount;
    private long tags;
    private bool owesFlow;
    private bool isSourceDraining;

    /// <summary>Counts the client's requests to drain. The source has drained for <see cref="drained"/> of them.</summary>
    private long drains;

    private long drained;

    public SerialMailbox Mailbox => Host.Mailbox;

    public long Credit { get; private set; }

    public bool IsDraining { get; private set; }

    public bool CanSend => Credit > 0 && IsAttached && Session.CanTransfer && !Host.IsOutputFull;

    /// <summary>Gets the node, which is null until it has opened.</summary>
    public LinkSource? Source => source?.Node;

    public int Send(QueueMessage message, in DeliveryStamp stamp, Guid lockToken = default, object? state = null)
    {
        var encoded = SectionEncoder.Encode(message, stamp with { NeedsDotNetTypes = Host.Resolver.NeedsDotNetTypes });
        Transfer(encoded, lockToken, Source!.IsPreSettled ? null : state);
        return encoded.Length;
    }

    public void Send(ReadOnlySpan<byte> message) => Transfer(message, default, null);

    public override void OnFlow(Flow flow)
    {
        if (flow.HasField(6))
        {
            // The deliveries that the client has not counted yet use up some of its credit.
            Credit = Math.Max(0, flow.LinkCredit - (long)Math.Max(0, (int)(deliveryCount - flow.DeliveryCount)));
        }

        (IsDraining, owesFlow, drains) = (flow.Drain, owesFlow || flow.Echo, drains + (flow.Drain ? 1 : 0));
        Wake();
    }

    protected override async Task OpenAsync(Attach response)
    {
        source = await Host.Resolver.OpenSourceAsync(this, Session.Channel);
        Host.BufferBytes += source.Node.BufferBytes;
        Host.Reserve(source.Node.BufferBytes);
        var described = CopyOf((Source)Request.Source);
        (response.Source, response.Target) = (described, CopyOf(Request.Target as Target));
        response.SndSettleMode = source.Node.IsPreSettled ? SenderSettleMode.Settled : response.SndSettleMode;
        response.Properties = RequestNodes.PropertiesOf(Request);
        source.Node.Describe(response, described);
    }

    protected override void OnAttached() => Wake();

    protected override void Check() => source!.Check();

    protected override void Work()
    {
        if (!IsAttached)
        {
            return;
        }

        var node = source!.Node;
        node.Pump();
        if (IsDraining && drained != drains && !isSourceDraining)
        {
            _ = DrainAsync(node);
        }

        if (node.HasBacklog && Credit > 0 && Host.IsOutputFull)
        {
            Host.WaitForOutput(this);
        }

        var isDrained = IsDraining && drained == drains && (Credit == 0 || !node.HasBacklog) && !Session.HasPartialTransfer(this);
        if (isDrained)
        {
            (deliveryCount, Credit, IsDraining) = (deliveryCount + (uint)Credit, 0, false);
        }

        if (IsAttached && (isDrained || owesFlow))
        {
            owesFlow = false;
            Session.WriteFlow(new()
            {
                Handle = Handle, DeliveryCount = deliveryCount, LinkCredit = (uint)Credit, Available = 0, Drain = isDrained || IsDraining,
            });
        }
    }

    protected override async Task CloseAsync()
    {
        Host.BufferBytes -= Source?.BufferBytes ?? 0;
        await (Source?.CloseAsync() ?? Task.CompletedTask);
        Session.Unsettled.Forget(this);
    }

    private async Task DrainAsync(LinkSource node)
    {
        var asked = drains;
        try
        {
            isSourceDraining = true;
            await (Credit == 0 ? Task.CompletedTask : node.DrainAsync());
            (drained, isSourceDraining) = (asked, false);
            Wake();
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private void Transfer(ReadOnlySpan<byte> message, Guid lockToken, object? state)
    {
        (Credit, deliveryCount) = (Credit - 1, deliveryCount + 1);

        // Azure's SDKs take a tag of 16 bytes for a lock token, which must not be empty or repeat within a connection.
        var tag = lockToken.ToByteArray();
        if (lockToken == Guid.Empty)
        {
            BitConverter.TryWriteBytes(tag, ++tags);
            BitConverter.TryWriteBytes(tag.AsSpan(sizeof(long)), Session.TagOf(this));
        }

        Session.Send(this, tag, message, state);
    }
}

/// <summary>A delivery whose settlement the session waits for.</summary>
internal sealed class OutgoingDelivery(LinkSession session, OutgoingLink link, uint id, object state) : IOutgoingDelivery
{
    private bool isBusy;
    private bool isSettled;
    private byte[]? transaction;

    public OutgoingLink Link => link;

    public uint Id => id;

    public object State => state;

    public void OnDisposition(DeliveryState? outcome, bool settles)
    {
        // A client can repeat its outcome, or settle what it has already given to a transaction.
        var isRepeated = isBusy || (transaction is not null && settles
            && (outcome is null || (outcome is TransactionalState again && again.TxnId.AsSpan().SequenceEqual(transaction))));
        if (settles)
        {
            isSettled = true;
            session.Unsettled.Remove(this);
        }

        if (!isRepeated && (settles || outcome is Outcome or TransactionalState { Outcome: not null }))
        {
            (isBusy, transaction) = (true, (outcome as TransactionalState)?.TxnId);
            link.Source!.Settle(this, outcome is Outcome or TransactionalState ? outcome : null, settles);
            link.Wake();
        }
    }

    public void Report(DeliveryState result, bool isFinal = true)
    {
        if (!isSettled)
        {
            session.WriteDisposition(isReceiver: false, id, result, isFinal);
        }

        (isBusy, isSettled) = (false, isSettled || isFinal);
        if (isFinal)
        {
            session.Unsettled.Remove(this);
        }
    }
}
