using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>What is to be said of the cluster's metadata. Ids: 4000 the controller, 4100 the metadata journal, 4200 this broker's registration and its copy of the metadata.</summary>
internal static partial class ControllerTrace
{
    [LoggerMessage(4000, LogLevel.Information,
        "node {Node} is the controller with epoch {Epoch}, from offset {Offset} on; {Records} records were replayed, in {Milliseconds} ms from its start")]
    public static partial void Began(ILogger logger, NodeId node, ControllerEpoch epoch, long offset, long records, long milliseconds);

    [LoggerMessage(4001, LogLevel.Warning, "node {Node} is not the controller any more: {Reason}")]
    public static partial void SteppedDown(ILogger logger, NodeId node, string reason);

    [LoggerMessage(4002, LogLevel.Information, "the controller is started again in {Seconds:0.0} s")]
    public static partial void StartsAgain(ILogger logger, double seconds);

    [LoggerMessage(4003, LogLevel.Error, "{Command} could not be decided")]
    public static partial void CommandFailed(ILogger logger, Exception exception, string command);

    [LoggerMessage(4004, LogLevel.Information, "broker {Broker} is to be fenced: {Reason}")]
    public static partial void Fencing(ILogger logger, NodeId broker, string reason);

    [LoggerMessage(4005, LogLevel.Warning,
        "broker {Broker} was lost {Times} times in a row; others are preferred as leaders until it has stayed for {Seconds} s. Look at its network, also in one direction, and its load")]
    public static partial void BrokerFlaps(ILogger logger, NodeId broker, int times, long seconds);

    [LoggerMessage(4006, LogLevel.Information, "fail-over from broker {Broker}: its loss was noticed and it is fenced {Milliseconds} ms after its last heartbeat")]
    public static partial void LossNoticed(ILogger logger, NodeId broker, long milliseconds);

    [LoggerMessage(4007, LogLevel.Information, "fail-over from broker {Broker}: that is committed after {Milliseconds} ms, with changes of {Partitions} partition(s)")]
    public static partial void LossCommitted(ILogger logger, NodeId broker, long milliseconds, int partitions);

    [LoggerMessage(4100, LogLevel.Warning, "{Reason}")]
    public static partial void AwaitsControllers(ILogger logger, string reason);

    [LoggerMessage(4101, LogLevel.Error, "{Message} could not be handled by the metadata journal")]
    public static partial void MessageFailed(ILogger logger, Exception exception, string message);

    [LoggerMessage(4102, LogLevel.Error, "the metadata journal cannot be used: the node stops")]
    public static partial void JournalUnusable(ILogger logger, Exception exception);

    [LoggerMessage(4103, LogLevel.Information, "records of the metadata journal from offset {Offset} on were never committed and are cut")]
    public static partial void JournalCut(ILogger logger, Offset offset);

    [LoggerMessage(4104, LogLevel.Warning, "an append of controller epoch {Epoch} is ignored: {Reason}")]
    public static partial void AppendIgnored(ILogger logger, ControllerEpoch epoch, string reason);

    [LoggerMessage(4105, LogLevel.Warning, "the metadata journal of {Sender} is ignored: {Reason}")]
    public static partial void JournalIgnored(ILogger logger, IActorRef sender, string reason);

    [LoggerMessage(4106, LogLevel.Information, "the metadata snapshot {Snapshot} is stored")]
    public static partial void SnapshotStored(ILogger logger, JournalPosition snapshot);

    [LoggerMessage(4107, LogLevel.Warning, "the metadata snapshot {Snapshot} of {Sender} is ignored: {Reason}")]
    public static partial void SnapshotIgnored(ILogger logger, JournalPosition snapshot, IActorRef sender, string reason);

    [LoggerMessage(4200, LogLevel.Information, "registered as broker {Broker} with epoch {Epoch}")]
    public static partial void Registered(ILogger logger, NodeId broker, long epoch);

    [LoggerMessage(4201, LogLevel.Warning, "broker {Broker} was fenced by the controller")]
    public static partial void Fenced(ILogger logger, NodeId broker);

    [LoggerMessage(4202, LogLevel.Warning, "{Problem}")]
    public static partial void NotRegistered(ILogger logger, string problem);

    [LoggerMessage(4203, LogLevel.Warning, "most controller nodes have left, so that nobody can take over what broker {Broker} leads: it stops")]
    public static partial void LeavesLast(ILogger logger, NodeId broker);

    [LoggerMessage(4210, LogLevel.Warning,
        "this node still waits for the cluster's metadata: no controller sends any. A majority of actorbroker.cluster.voters must be up, in a new cluster all of them once; the log of the node that is the controller names those that are missing")]
    public static partial void AwaitsMetadata(ILogger logger);

    [LoggerMessage(4211, LogLevel.Information, "the cluster image of version {Version} came as a snapshot")]
    public static partial void ImageCame(ILogger logger, long version);

    [LoggerMessage(4212, LogLevel.Warning, "the cluster image could not be stored in {Directory}: {Reason}")]
    public static partial void ImageNotStored(ILogger logger, string directory, string reason);
}
