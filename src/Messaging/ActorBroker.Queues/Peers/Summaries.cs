using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Peers;

/// <summary>The state of a queue at its leader.</summary>
/// <param name="ReadyBytes">The size of the ready messages' bodies.</param>
/// <param name="PendingDeadLetters">The messages that have not reached the dead-letter exchange yet.</param>
/// <param name="HeadEnqueuedMs">The time at which the next message was enqueued; null if none is ready.</param>
/// <param name="Problem">What keeps the queue from working, as a sentence without its full stop; null if it is healthy.</param>
internal sealed record QueueStats(
    Guid Queue, int Node, long Ready, long ReadyBytes, int Unacknowledged, int PendingDeadLetters, int Consumers, long? HeadEnqueuedMs,
    QueueCounters Counters, string? Problem)
{
    /// <summary>Gets whether publishers must wait, for the reason in <see cref="Problem"/>.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>Gets the recent rates. Only <see cref="ListQueueStats"/> returns them, and release 0.5.0 does not.</summary>
    public QueueRates? Rates { get; init; }

    /// <summary>Gets why an Event Grid subscription's last handshake or delivery has failed. Only replies have it.</summary>
    public string? DestinationProblem { get; init; }

    public DeadLetterLoss? LastLoss { get; init; }

    /// <summary>Gets when the oldest message that is ready or unacknowledged was enqueued. It is known only on the leader's node.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public long? OldestEnqueuedMs { get => field ?? HeadEnqueuedMs; init; }

    /// <summary>Gets or sets what the queue's host has derived from earlier counts. It is known only on the leader's node.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public QueueActivity Activity { get; set; }

    /// <summary>Gets what each principal stores in a delay queue. It is known only on the leader's node.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public IReadOnlyDictionary<string, long>? DelayedBytes { get; init; }

    /// <summary>Gets the counts of a Service Bus entity; null for other queues, and in <see cref="Empty"/>.</summary>
    public BusCounts? Bus { get; init; }

    public static QueueStats Empty(Guid queue, int node) => new(queue, node, 0, 0, 0, 0, 0, null, new(), null);

    /// <summary>Returns <see cref="Problem"/>, or else a recent loss of dead letters.</summary>
    public string? FindProblem(long nowMs) =>
        Problem ?? (nowMs - LastLoss?.AtMs < DeadLetterLoss.ReportedMs ? $"it drops {LastLoss!.Subject}, because {LastLoss.Reason}" : null);
}

/// <summary>The drop of a message that should have reached the queue's dead-letter exchange.</summary>
internal sealed record DeadLetterLoss(long AtMs, string Reason, string Subject = "dead letters")
{
    /// <summary>How long health checks report a loss.</summary>
    public const int ReportedMs = 300_000;
}

/// <summary>A client's connection, in any messaging protocol.</summary>
/// <param name="Name">Unique in the cluster.</param>
/// <param name="State">RabbitMQ's name: running, flow or blocked.</param>
/// <param name="Properties">What the client has reported about itself.</param>
internal sealed record ClientSummary(
    string Name, int Node, string Protocol, string Principal, string VirtualHost, string Address, int Port, bool IsTls, long ConnectedMs,
    string State, int HeartbeatSeconds, long ReceivedBytes, long SentBytes, FieldTable Properties, ChannelSummary[] Channels);

internal sealed record ChannelSummary(
    int Number, int Prefetch, int Unacknowledged, int Unconfirmed, bool Confirms, bool IsTransactional, ConsumerSummary[] Consumers);

internal sealed record ConsumerSummary(string Tag, string Queue, int Prefetch, ConsumerTraits Traits, FieldTable Arguments);
