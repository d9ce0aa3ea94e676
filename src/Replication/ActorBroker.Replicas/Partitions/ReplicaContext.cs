using ActorBroker.Engine;
using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas.Partitions;

/// <summary>What the parts of an open replica have in common. The replica's thread alone.</summary>
/// <param name="fail">Ends the replica after an I/O error; a full disk is noted and no more.</param>
internal sealed class ReplicaContext(PartitionLog log, LogManager logs, ReplicaSettings settings, RestartState known, IActorContext actor, Action<Exception> fail) : IEpochHistory
{
    private ILogger? logger;

    public Partition Partition { get; } = known.Partition!;

    /// <summary>Another one after the replica has moved to another data directory.</summary>
    public PartitionLog Log { get; set; } = log;

    public LogManager Logs => logs;

    public ReplicaSettings Settings => settings;

    public ReplicationSettings Replication =>
        settings.Replication ?? throw new InvalidOperationException($"{Partition.Id} has several replicas, and this node has no replication");

    /// <summary>What the controller has said, and what the replica knew before it was restarted.</summary>
    public RestartState Known => known;

    public LeaderEpoch LeaderEpoch => known.Image.LeaderEpoch;

    public IActorContext Actor => actor;

    public IActorRef Self { get; } = actor.Self;

    public ILogger Logger => logger ??= ActorLogger.Of(actor);

    public TopicIdPartition WirePartition { get; } = new(known.Partition!.TopicId, known.Partition.Id.Partition);

    public DurabilityRule Durability => new(Partition.Config.MinInsyncReplicas, Log.Config.AcknowledgeAfterFlush);

    public LogOffsets Offsets => new(Log.View.LogStartOffset, Log.View.LogEndOffset, Log.View.HighWatermark, Log.FlushedOffset);

    public LogSafety Safety => new(Log.View.LogStartOffset, Log.View.HighWatermark, Log.FlushedOffset, Log.Config.AcknowledgeAfterFlush);

    public MonotonicTime Now => MonotonicTime.Of(settings.Clocks.Waits);

    LeaderEpoch IEpochHistory.Latest => Log.View.LatestEpoch;

    Offset IEpochHistory.LocalStart => Log.View.LocalStartOffset;

    public void Fail(Exception error) => fail(error);

    public void Send(NodeId node, LinkMessage message) => Replication.Streams.Tell(node, message);

    /// <summary>Sends a request to replace this replica to the controller. The result arrives with the image.</summary>
    public void Send(ReplicaWithdrawal withdrawal)
    {
        var command = new FailReplicas(Partition.Self, known.State.Find(Partition.Self)!.Value.BrokerEpoch, [WirePartition])
        {
            Withdrawal = withdrawal,
        };
        Replication.Controller.Ask<ControllerReply>(command, Replication.ControllerTimeout).PipeTo(ActorRefs.Nobody);
    }

    /// <summary>
    /// Has the replica copy its log from the leader again, from an offset on, as soon as the partition can spare it. An offset at or
    /// below the log start replaces the whole log. Has no effect on the only replica of a partition.
    /// </summary>
    public void RequestCopyFrom(Offset offset)
    {
        if (Partition.HasOtherReplicas && !(known.CopyFrom <= offset))
        {
            known.CopyFrom = offset;
            Self.Tell(ReplicaActor.RetakeRole.Instance, Self);
        }
    }

    /// <summary>Readers see what lies below from now on. It never goes back.</summary>
    public void AdvanceHighWatermark(Offset highWatermark)
    {
        var before = Log.View;
        if (!Log.SetHighWatermark(highWatermark))
        {
            return;
        }

        var view = Log.View;
        long? bytes = view.NewestBytesBetween(before.HighWatermark, view.HighWatermark);
        if (before.LastStableOffset < before.HighWatermark && view.LastStableOffset > before.LastStableOffset)
        {
            // The end of a transaction shows readers of committed records at once what others have had for long.
            bytes = bytes is null || view.NewestBytesBetween(before.LastStableOffset, view.LastStableOffset) is not { } stable ? null : Math.Max(bytes.Value, stable);
        }

        Partition.Readable.Add(bytes);
    }

    /// <summary>Notes the epoch in the log from its end on.</summary>
    public void AssignEpoch()
    {
        if (Log.View.LatestEpoch != LeaderEpoch)
        {
            Log.AssignEpoch(LeaderEpoch);
        }
    }

    EpochEnd IEpochHistory.EndOf(LeaderEpoch epoch) => Log.View.EndOffsetForEpoch(epoch);

    LeaderEpoch IEpochHistory.At(Offset offset) => Log.View.LeaderEpochs.EpochOf(offset);
}
