using System.Collections.Immutable;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>The local size and the client traffic of a replica.</summary>
internal sealed record ReplicaUsage(TopicIdPartition Partition, long Bytes, long BytesPerSecond);

/// <summary>A broker's load, which the controller holds in memory only. The reply is a <see cref="VerdictReply"/>.</summary>
/// <param name="Replicas">The largest replicas. The others count as empty.</param>
internal sealed record ReportLoad(
    NodeId Broker, BrokerEpoch Epoch, ImmutableArray<DirectorySpace> Directories, ImmutableArray<ReplicaUsage> Replicas) : ControllerCommand
{
    /// <summary>Keeps a report within one frame of the cluster connection.</summary>
    public const int MaxReplicas = 20_000;
}

/// <summary>Replaces one replica, or only changes the preferred leader.</summary>
/// <param name="Epoch">The state of the partition that the step was decided on.</param>
/// <param name="Target">Null cancels the balancer's move.</param>
internal sealed record BalancerStep(TopicIdPartition Partition, PartitionEpoch Epoch, ImmutableArray<NodeId>? Target, string Reason);

/// <summary>
/// Elects the leaders of the balancer's completed moves, and takes those of the steps that are still valid.
/// The reply is a <see cref="BalancerStepsTaken"/>.
/// </summary>
/// <param name="ManualChanges">The value of <see cref="BalancerInputs.ManualChanges"/> that the steps were decided on.</param>
internal sealed record TakeBalancerSteps(ImmutableArray<BalancerStep> Steps, long ManualChanges) : ControllerCommand;

internal sealed record BalancerStepsTaken(ImmutableArray<BalancerStep> Steps) : ControllerReply;
