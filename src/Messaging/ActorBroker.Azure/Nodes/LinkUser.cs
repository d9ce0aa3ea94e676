using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Nodes;

/// <summary>A principal on one connection. The links of a connection have different users if their tokens have different keys.</summary>
/// <param name="clientId">The client id for quotas.</param>
internal sealed class LinkUser(ServiceContext context, Caller caller, QueueService queues, QueueSession session, string clientId)
{
    /// <summary>Gets the context of the AMQP service.</summary>
    public ServiceContext Context => context;

    /// <summary>Gets the caller, which is disposed with the connection, after its nodes have closed.</summary>
    public Caller Caller => caller;

    public QueueService Queues => queues;

    public QueueSession Session => session;

    /// <summary>Gets the publisher for ordinary queues and exchanges. One for all links keeps the order of a relay's messages.</summary>
    public SessionPublisher Publisher => field ??= session.CreatePublisher(PublishChecks.UserId);

    /// <inheritdoc cref="TierLimits.Of"/>
    public TierLimits? Tier { get; } = TierLimits.Of(context.Options);

    /// <summary>Gets or sets the size of the direct replies that wait for credit on all of this user's links.</summary>
    public long WaitingReplyBytes { get; set; }

    public EntityDirectory Entities { get; } = new(queues, caller);

    /// <summary>Gets the quota for sends to queues. While it is exceeded, the connection does not read.</summary>
    public ConnectionQuota ProduceQuota { get; } = new(session, clientId, isProduce: true);

    public ConnectionQuota FetchQuota { get; } = new(session, clientId, isProduce: false);
}
