using ActorBroker.Coordination;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>To the coordinator: a check has ended.</summary>
/// <param name="Check">Names it.</param>
/// <param name="Refusal">None when its calls may be answered.</param>
internal sealed record LeadershipChecked(object Check, CoordinatorError Refusal);

/// <summary>
/// Holds reads back until the in-sync replicas have confirmed that this node still leads. A node that was cut off or paused does not know that another one coordinates, and would tell
/// what was true before. The check is a write that changes nothing: followers take it only in the current epoch.
/// One is under way at a time, for all calls that came before it was written. It belongs to its coordinator's actor.
/// </summary>
/// <param name="newBatch">Makes what is written.</param>
internal sealed class LeadershipCheck<TReply>(IActorContext context, TimeSpan timeout, Func<byte[]> newBatch)
{
    private List<CoordinatorCall<TReply>> covered = [];
    private List<CoordinatorCall<TReply>> later = [];

    /// <summary>Names the one that is under way; null when there is none.</summary>
    private object? check;

    public void Add(CoordinatorCall<TReply> call, IPartitionAppender log)
    {
        later.Add(call);
        BeginNext(log);
    }

    /// <summary>The calls that waited for a check; none when it had ended before.</summary>
    public IReadOnlyList<CoordinatorCall<TReply>> End(LeadershipChecked result, IPartitionAppender log)
    {
        if (result.Check != check)
        {
            return [];
        }

        var done = covered;
        (covered, check) = ([], null);
        BeginNext(log);
        return done;
    }

    /// <summary>All calls that wait.</summary>
    public IReadOnlyList<CoordinatorCall<TReply>> Abandon()
    {
        List<CoordinatorCall<TReply>> all = [.. covered, .. later];
        (covered, later, check) = ([], [], null);
        return all;
    }

    private void BeginNext(IPartitionAppender log)
    {
        if (check is not null || later.Count == 0)
        {
            return;
        }

        (covered, later, check) = (later, [], new object());
        context.RemindAfter(timeout, new LeadershipChecked(check, CoordinatorError.CoordinatorNotAvailable));
        log.Append(new CheckAppend(context.Self, check, log.LeaderEpoch, newBatch()));
    }

    private sealed class CheckAppend : Append
    {
        private readonly IActorRef coordinator;
        private readonly object check;

        public CheckAppend(IActorRef coordinator, object check, LeaderEpoch epoch, byte[] batch)
        {
            this.coordinator = coordinator;
            this.check = check;
            Batches = batch;
            Acks = RequiredAcks.All;
            ExpectedEpoch = epoch;
            FromClient = false;
        }

        public override void Complete(in AppendOutcome outcome) => coordinator.Tell(new LeadershipChecked(check, RefusalOf(outcome.Error)), ActorRefs.NoSender);

        /// <summary>Where the log takes no writes there can be no check. Consumers must still be able to begin then, as with Kafka.</summary>
        private static CoordinatorError RefusalOf(ReplicaError error) =>
            error is ReplicaError.None or ReplicaError.NotEnoughReplicas or ReplicaError.NotEnoughReplicasAfterAppend or ReplicaError.DiskFull
                ? CoordinatorError.None
                : CoordinatorError.NotCoordinator;
    }
}
