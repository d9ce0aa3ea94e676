using System.Buffers;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Routing;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Messages;
using Amqp.Framing;
using Amqp.Transactions;
using Amqp.Types;

namespace ActorBroker.Azure.Links;

internal sealed class IncomingDelivery(IncomingLink link, Transfer first) : IIncomingDelivery
{
    public IncomingLink Link => link;

    public uint Id { get; } = first.DeliveryId;

    public uint Format { get; } = first.MessageFormat;

    public byte[]? TransactionId { get; set; }

    public bool IsSettled { get; set; }

    /// <summary>Gets or sets the size of the payload so far.</summary>
    public long Size { get; set; }

    public Exception? Error { get; set; }

    public Outcome Outcome { get; private set; } = FrameWriter.Accepted;

    public void Complete(Exception? error)
    {
        Error = error;
        link.Complete(this);
    }

    public void Settle(Outcome outcome)
    {
        Outcome = outcome;
        link.Complete(this);
    }
}

/// <summary>A link on which the client sends. It assembles transfers, and settles each when its target has completed it.</summary>
internal sealed class IncomingLink(LinkSession session, Attach request, uint handle) : SessionLink(session, request, handle)
{
    /// <summary>The number of deliveries that can be on their way or not yet stored.</summary>
    private const uint Window = 1000;

    /// <summary>The longest transaction id. A longer one is treated like any unknown id.</summary>
    private const int MaxIdBytes = 32;

    private Attachment<LinkTarget>? target;
    private IncomingDelivery? current;
    private ArrayBufferWriter<byte>? partial;
    private TaskCompletionSource? idle;
    private uint deliveryCount = request.InitialDeliveryCount;
    private uint credit;
    private uint pending;
    private bool owesFlow;

    public int Pending => (int)pending;

    public void Complete(IncomingDelivery delivery) => Host.Complete(delivery);

    public override void OnFlow(Flow flow)
    {
        // A sender can give up credit by advancing its count.
        if (flow.HasField(5) && flow.DeliveryCount - deliveryCount is var unused && unused <= credit)
        {
            (deliveryCount, credit) = (flow.DeliveryCount, credit - unused);
        }

        owesFlow |= flow.Echo;
        Wake();
    }

    public void OnTransfer(Transfer transfer, ReadOnlySpan<byte> payload)
    {
        if (Closing.IsCancellationRequested || (current is null && !TryBegin(transfer)))
        {
            return;
        }

        var delivery = current!;
        delivery.IsSettled |= transfer.Settled;
        delivery.TransactionId ??= transfer.State is TransactionalState state ? state.TxnId is { Length: <= MaxIdBytes } id
            ? id
            : [] : null;
        delivery.Size += payload.Length;
        if (transfer.Aborted)
        {
            TakePartial();
            current = null;
            Wake();
            return;
        }

        delivery.Error ??= FindSizeError(delivery, transfer.More ? payload.Length : 0);
        if (delivery.Error is not null)
        {
            TakePartial();
        }
        else if (transfer.More || partial is not null)
        {
            (partial ??= new()).Write(payload);
            Host.PartialBytes += payload.Length;
        }

        if (!transfer.More)
        {
            current = null;
            Deliver(delivery, partial is null ? payload : TakePartial());
        }
    }

    /// <summary>Reports a completed delivery to the client.</summary>
    public void Finish(IncomingDelivery delivery)
    {
        (pending, Host.PendingBytes) = (pending - 1, Host.PendingBytes - CostOf(delivery));
        if (!delivery.IsSettled && !HasSentDetach)
        {
            var outcome = delivery.Error is { } error ? Host.Errors.Reject(error) : delivery.Outcome;

            // Azure's SDKs look for a rejection outside the transactional state.
            Session.WriteDisposition(isReceiver: true, delivery.Id, delivery is { TransactionId: { } id, Error: null }
                ? new TransactionalState { TxnId = id, Outcome = outcome }
                : outcome);
        }
        else if (delivery.Error is { } error)
        {
            // The client expects no outcome, so only the link can report the loss.
            Fail(error);
        }

        Wake();
        if (pending == 0)
        {
            idle?.TrySetResult();
        }
    }

    protected override async Task OpenAsync(Attach response)
    {
        target = await Host.Resolver.OpenTargetAsync(Request, Session.Channel, () => Session.LinkCount > 1);
        (response.Source, response.MaxMessageSize) = (CopyOf(Request.Source as Source), (ulong)target.Node.MaxMessageBytes);
        response.RcvSettleMode = ReceiverSettleMode.First;
        response.Target = Request.Target is Target terminus ? CopyOf(terminus) : new Coordinator
        {
            Capabilities = [new Symbol("amqp:local-transactions"), new("amqp:multi-txns-per-ssn"), new("amqp:multi-ssns-per-txn")],
        };
        if (response.Target is Target described)
        {
            target.Node.Describe(described);
        }

        response.Properties = RequestNodes.PropertiesOf(Request);
    }

    protected override void OnAttached() => Work();

    protected override void Check() => target!.Check();

    protected override void Work()
    {
        target?.Node.Flush();
        if (IsAttached && (owesFlow || credit + pending <= Window / 2))
        {
            (credit, owesFlow) = (Window - Math.Min(Window, pending + (current is null ? 0u : 1)), false);
            Session.WriteFlow(new() { Handle = Handle, DeliveryCount = deliveryCount, LinkCredit = credit });
        }
    }

    protected override async Task CloseAsync()
    {
        TakePartial();
        target?.Node.Flush();
        await (pending == 0 ? Task.CompletedTask : (idle = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task);
        await (target?.Node.CloseAsync() ?? Task.CompletedTask);
    }

    private static long CostOf(IncomingDelivery delivery) => QueueMessage.OverheadBytes + delivery.Size;

    private bool TryBegin(Transfer transfer)
    {
        if (!transfer.HasDeliveryId && !transfer.Aborted)
        {
            throw new ConditionException(Conditions.InvalidField, "The first transfer of a delivery needs a delivery-id.");
        }

        // Python's SDKs grant themselves credit when they run out. The limit of unconfirmed bytes still holds them back.
        if (!IsAttached)
        {
            Fail(new ConditionException(Conditions.TransferLimitExceeded, "The client has sent a message before it had link credit."));
            return false;
        }

        (current, credit, deliveryCount) = (new(this, transfer), credit == 0 ? 0 : credit - 1, deliveryCount + 1);
        return true;
    }

    private ConditionException? FindSizeError(IncomingDelivery delivery, int heldBytes) =>
        target!.Node.MaxMessageBytes is var limit && delivery.Size > limit
            ? new(Conditions.MessageSizeExceeded, $"The message is larger than the link's max-message-size of {limit} bytes.", 403)
        : heldBytes > 0 && Host.PartialBytes + heldBytes > Host.MaxPartialBytes
            ? new(Conditions.ServerBusy, $"The connection's incomplete messages exceed {Host.MaxPartialBytes} bytes.", 503)
        : null;

    private ReadOnlySpan<byte> TakePartial()
    {
        var taken = partial is null ? [] : partial.WrittenSpan;
        (partial, Host.PartialBytes) = (null, Host.PartialBytes - taken.Length);
        return taken;
    }

    private void Deliver(IncomingDelivery delivery, ReadOnlySpan<byte> payload)
    {
        (pending, Host.PendingBytes) = (pending + 1, Host.PendingBytes + CostOf(delivery));
        try
        {
            target!.Node.Receive(delivery.Error is { } error ? throw error : payload, delivery);
            Wake();
        }
        catch (Exception error)
        {
            delivery.Complete(error);
        }
    }
}
