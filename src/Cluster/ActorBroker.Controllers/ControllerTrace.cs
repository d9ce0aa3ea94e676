using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>What is to be said of the cluster's metadata. Ids: 4000 the controller, 4100 the metadata journal, 4200 this broker's registration and its copy of the metadata.</summary>
internal static partial class ControllerTrace
{
    [LoggerMessage(4000, LogLevel.Information,
        "node {Node} is the controller with epoch {Epoch}, starting at offset {Offset}; replayed {Records} records and became active "
        + "in {Milliseconds} ms")]
    public static partial void Began(ILogger logger, NodeId node, ControllerEpoch epoch, long offset, long records, long milliseconds);

    [LoggerMessage(4001, LogLevel.Warning, "node {Node} is no longer the controller: {Reason}")]
    public static partial void SteppedDown(ILogger logger, NodeId node, string reason);

    [LoggerMessage(4002, LogLevel.Information, "restarting the controller in {Seconds:0.0} s")]
    public static partial void StartsAgain(ILogger logger, double seconds);

    [LoggerMessage(4003, LogLevel.Error, "failed to process {Command}")]
    public static partial void CommandFailed(ILogger logger, Exception exception, string command);

    [LoggerMessage(4004, LogLevel.Information, "fencing broker {Broker}: {Reason}")]
    public static partial void Fencing(ILogger logger, NodeId broker, string reason);

    [LoggerMessage(4005, LogLevel.Warning,
        "broker {Broker} was lost {Times} times in a row; other brokers are preferred as leaders until it has been stable for "
        + "{Seconds} s. Check its load, and its network in both directions")]
    public static partial void BrokerFlaps(ILogger logger, NodeId broker, int times, long seconds);

    [LoggerMessage(4006, LogLevel.Information,
        "failover from broker {Broker}: loss detected and broker fenced {Milliseconds} ms after its last heartbeat")]
    public static partial void LossNoticed(ILogger logger, NodeId broker, long milliseconds);

    [LoggerMessage(4007, LogLevel.Information,
        "failover from broker {Broker}: committed after {Milliseconds} ms, with changes to {Partitions} partition(s)")]
    public static partial void LossCommitted(ILogger logger, NodeId broker, long milliseconds, int partitions);

    [LoggerMessage(4008, LogLevel.Error,
        "The controller on node {Node} has violated an invariant; ending its term. This is a bug: please report it")]
    public static partial void InvariantViolated(ILogger logger, Exception exception, NodeId node);

    [LoggerMessage(4100, LogLevel.Warning, "{Reason}")]
    public static partial void AwaitsControllers(ILogger logger, string reason);

    [LoggerMessage(4101, LogLevel.Error, "the metadata journal failed to handle {Message}")]
    public static partial void MessageFailed(ILogger logger, Exception exception, string message);

    [LoggerMessage(4102, LogLevel.Error, "the metadata journal cannot be used: stopping the node")]
    public static partial void JournalUnusable(ILogger logger, Exception exception);

    [LoggerMessage(4103, LogLevel.Information, "truncating uncommitted records of the metadata journal from offset {Offset}")]
    public static partial void JournalCut(ILogger logger, Offset offset);

    [LoggerMessage(4104, LogLevel.Warning, "ignored an append from controller epoch {Epoch}: {Reason}")]
    public static partial void AppendIgnored(ILogger logger, ControllerEpoch epoch, string reason);

    [LoggerMessage(4105, LogLevel.Warning, "ignored the metadata journal of {Sender}: {Reason}")]
    public static partial void JournalIgnored(ILogger logger, IActorRef sender, string reason);

    [LoggerMessage(4106, LogLevel.Information, "stored the metadata snapshot {Snapshot}")]
    public static partial void SnapshotStored(ILogger logger, JournalPosition snapshot);

    [LoggerMessage(4107, LogLevel.Warning, "ignored the metadata snapshot {Snapshot} from {Sender}: {Reason}")]
    public static partial void SnapshotIgnored(ILogger logger, JournalPosition snapshot, IActorRef sender, string reason);

    [LoggerMessage(4200, LogLevel.Information, "registered as broker {Broker} with epoch {Epoch}")]
    public static partial void Registered(ILogger logger, NodeId broker, long epoch);

    [LoggerMessage(4201, LogLevel.Warning, "broker {Broker} was fenced by the controller")]
    public static partial void Fenced(ILogger logger, NodeId broker);

    [LoggerMessage(4202, LogLevel.Warning, "{Problem}")]
    public static partial void NotRegistered(ILogger logger, string problem);

    [LoggerMessage(4203, LogLevel.Warning,
        "most controller nodes have left, so broker {Broker} is stopping without transferring leadership")]
    public static partial void LeavesLast(ILogger logger, NodeId broker);

    [LoggerMessage(4210, LogLevel.Warning,
        "this node is still waiting for cluster metadata from a controller. A majority of actorbroker.cluster.voters must be running "
        + "(all of them when a new cluster first starts); the controller's log lists the missing nodes")]
    public static partial void AwaitsMetadata(ILogger logger);

    [LoggerMessage(4211, LogLevel.Information, "received version {Version} of the cluster image as a snapshot")]
    public static partial void ImageCame(ILogger logger, long version);

    [LoggerMessage(4212, LogLevel.Warning, "the cluster image could not be stored in {Directory}: {Reason}")]
    public static partial void ImageNotStored(ILogger logger, string directory, string reason);
}
