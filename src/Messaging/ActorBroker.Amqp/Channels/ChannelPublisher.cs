using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

/// <summary>Executes a channel's publishes, confirms and transactions.</summary>
internal sealed class ChannelPublisher(AmqpChannel channel)
{
    /// <summary>The header with which <c>queues migrate</c> names the queue of a message that another broker has routed.</summary>
    public const string MigrationHeader = "x-migrate-to-queue";

    private readonly ChannelServices services = channel.Services;
    private readonly AmqpWriter output = channel.Services.Owner.Output;
    private readonly ushort number = channel.Number;
    private ConfirmTracker? confirms;
    private ChannelTransaction? transaction;
    private TaskCompletionSource? allStored;
    private int unstored;
    private bool isCommitting;
    private bool hasLoggedFailure;

    public bool HasConfirms => confirms is not null;

    public int Unconfirmed => HasConfirms ? unstored : 0;

    /// <summary>Gets the settlements of the open transaction; null if the channel is not transactional.</summary>
    public List<(OpenDelivery Delivery, Settlement Outcome)>? PendingSettlements => transaction?.Settlements;

    private static AmqpException PartialCommit => AmqpException.Invalid("partial tx completion");

    public void WriteConfirms() => confirms?.Write(output, number);

    public void TrimExcess() => confirms?.TrimExcess();

    public void OnPublished(ChannelPublication publication)
    {
        if (--unstored == 0)
        {
            allStored?.SetResult();
            allStored = null;
        }

        if (publication.Outcome > PublishOutcome.Overflowed && !hasLoggedFailure)
        {
            hasLoggedFailure = true;
            AmqpTrace.PublishFailed(services.Owner.Logger, number, services.Owner.Name, publication.Reason);
        }

        if (publication.Sequence != 0)
        {
            confirms!.Finish(publication);
            channel.Schedule();
        }
        else if (publication.Outcome == PublishOutcome.Unknown || (publication.Outcome == PublishOutcome.Failed && channel.IsReleased))
        {
            channel.Fail(
                new AmqpException(ReplyCode.InternalError, $"a message may not be stored: {publication.Reason}"), MethodId.BasicPublish);
        }
        else if (publication.Outcome == PublishOutcome.Failed)
        {
            channel.Fail(AmqpException.Invalid($"failed to store a message: {publication.Reason}"), MethodId.BasicPublish);
        }
        else if (publication.Outcome == PublishOutcome.Overflowed && isCommitting)
        {
            channel.Fail(PartialCommit, MethodId.TxCommit);
        }
    }

    /// <summary>A message is visible in a durable queue only after it is stored.</summary>
    public Task WaitForPublishesAsync() => unstored == 0
        ? Task.CompletedTask
        : Task.WhenAny((allStored ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task, channel.CloseTimedOut);

    public async Task PublishWhenCurrentAsync(BasicPublish method, ChannelCommand command)
    {
        services.PendingBytes += command.Bytes;
        try
        {
            await services.Queues.Topology.GetCurrentAsync();
        }
        finally
        {
            services.PendingBytes -= command.Bytes;
        }

        if (channel.IsOpen)
        {
            Publish(method, command);
        }
    }

    public void Publish(BasicPublish method, in ChannelCommand command)
    {
        var message = command.Message ?? throw command.Error!;
        if (method.IsImmediate)
        {
            throw new AmqpException(ReplyCode.NotImplemented, "immediate=true");
        }

        var migratedTo = message.Properties.Headers?[MigrationHeader] as string;
        if (message.Properties.ReplyTo == MessageRouter.ReplyQueue)
        {
            var address = channel.Consumers.ReplyAddress ?? throw AmqpException.Invalid("fast reply consumer does not exist");
            message = message with { Properties = message.Properties with { ReplyTo = address } };
        }

        var route = migratedTo is null ? services.Route(ref message) : RouteMigrated(ref message, migratedTo);
        var routed = new RoutedMessage(route, message, method.IsMandatory, command.Bytes);
        services.ProduceQuota.Add(command.Bytes - QueueMessage.OverheadBytes);
        if (transaction is null)
        {
            Send(routed);
        }
        else if (services.BufferedBytes + routed.Bytes <= services.MaxBufferedBytes)
        {
            services.BufferedBytes += routed.Bytes;
            transaction.Messages.Add(routed);
        }
        else
        {
            throw AmqpException.Invalid(
                $"the connection's open transactions exceed {services.MaxBufferedBytes} bytes; commit more often, "
                + "or raise amqp.max-unconfirmed-size");
        }
    }

    /// <summary>The message keeps its exchange, routing key and user id unchecked, so only an administrator may send it.</summary>
    private MessageRoute RouteMigrated(ref QueueMessage message, string queue)
    {
        if (!services.Session.Permissions.MayAlterCluster)
        {
            throw new AmqpException(ReplyCode.AccessRefused, $"the header {MigrationHeader} needs Alter on the cluster");
        }

        var headers = message.Properties.Headers!.Without(MigrationHeader);
        var direct = new QueueMessage("", queue, message.Properties with { Headers = null, UserId = null }, message.Body);
        message = message with { Properties = message.Properties with { Headers = headers.Count == 0 ? null : headers } };
        return services.Route(ref direct);
    }

    private void Send(in RoutedMessage routed)
    {
        var (route, message, isMandatory, bytes) = routed;
        if (isMandatory && route.IsUnroutable)
        {
            output.Method(number, MethodId.BasicReturn).UInt16((ushort)ReplyCode.NoRoute).ShortString("NO_ROUTE")
                .ShortString(message.Exchange).ShortString(message.RoutingKey).End();
            services.WriteContent(number, message.Properties, message.Body.Span);
        }

        var publication = new ChannelPublication(channel, bytes);
        confirms?.Add(publication);
        unstored++;
        services.Publish(route, message, publication);
    }

    public void ChangeMode(ClientMethod method)
    {
        switch (method.Id)
        {
            case MethodId.ConfirmSelect:
                confirms ??= transaction is null ? new() : throw AmqpException.Invalid("cannot switch from tx to confirm mode");
                channel.Reply(method, MethodId.ConfirmSelectOk)?.End();
                break;
            case MethodId.TxSelect:
                transaction ??= confirms is null ? new() : throw AmqpException.Invalid("cannot switch from confirm to tx mode");
                output.Method(number, MethodId.TxSelectOk).End();
                break;
            default:
                RequireTransaction();
                RollBack();
                output.Method(number, MethodId.TxRollbackOk).End();
                break;
        }
    }

    private ChannelTransaction RequireTransaction() => transaction ?? throw AmqpException.Invalid("channel is not transactional");

    /// <summary>Starts another transaction, and returns the current one.</summary>
    private ChannelTransaction TakeTransaction()
    {
        var taken = RequireTransaction();
        services.BufferedBytes -= taken.Messages.Sum(static routed => (long)routed.Bytes);
        transaction = new();
        return taken;
    }

    public void RollBack()
    {
        foreach (var (delivery, _) in transaction is null ? [] : TakeTransaction().Settlements)
        {
            channel.Consumers.Restore(delivery);
        }
    }

    /// <summary>Stores the messages before the settlements, so that a failure in between causes a redelivery instead of a loss.</summary>
    public async Task CommitAsync()
    {
        var committed = TakeTransaction();
        committed.Messages.ForEach(routed => Send(routed));
        isCommitting = true;
        await WaitForPublishesAsync();
        isCommitting = false;
        if (!channel.IsOpen)
        {
            return;
        }

        var results = unstored > 0 ? [false] : await Task.WhenAll(
            committed.Settlements.GroupBy(static one => (one.Delivery.Consumer, one.Outcome), static one => one.Delivery.Delivery)
                .Select(group => CommitAsync(group.Key.Consumer, [.. group], group.Key.Outcome)));
        if (results.Contains(false))
        {
            throw PartialCommit;
        }

        output.Method(number, MethodId.TxCommitOk).End();
        committed.Settlements.ForEach(one => channel.Consumers.OnCommitted(one.Delivery.Consumer));
    }

    private async Task<bool> CommitAsync(ChannelConsumer consumer, QueueDelivery[] deliveries, Settlement outcome) =>
        await consumer.Receiver.SettleAsync(deliveries, outcome) || !services.Queues.Topology.State.Contains(consumer.Receiver.Queue);

    private readonly record struct RoutedMessage(MessageRoute Route, QueueMessage Message, bool IsMandatory, int Bytes);

    private sealed class ChannelTransaction
    {
        public List<RoutedMessage> Messages { get; } = [];

        public List<(OpenDelivery Delivery, Settlement Outcome)> Settlements { get; } = [];
    }
}
