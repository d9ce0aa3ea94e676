using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// A replica between its election and its leadership. Unless its log is confirmed, it first compares it with those of the other
/// replicas, and then either leads or withdraws in favor of a better log (<see cref="ElectionRule"/>). It uses the first messages
/// of a replication session and changes no log. It has no I/O and no clock: the derived class supplies them.
/// </summary>
internal abstract class CandidateRole(NodeId self, LeaderSettings settings, LeaderMemory memory)
{
    private readonly Dictionary<NodeId, Probe> probes = [];
    private LeaderEpoch comparedIn = LeaderEpoch.Unknown;
    private MonotonicTime startedAt;
    private MonotonicTime resendAt;

    /// <summary>Gets whether the replica is elected and does not lead. <see cref="MayLead"/> must then be called regularly.</summary>
    public bool IsPending => State.Leader == self && (HasWithdrawn || !memory.IsLogConfirmed);

    protected abstract MonotonicTime Now { get; }

    protected abstract LogOffsets Offsets { get; }

    protected abstract IEpochHistory Epochs { get; }

    private PartitionState State => memory.State;

    private bool HasWithdrawn => memory.Withdrawal?.Epoch == State.LeaderEpoch;

    /// <summary>Continues the comparison or the withdrawal of an elected replica, and returns whether it may lead.</summary>
    public bool MayLead()
    {
        // Nothing was committed before the first epoch, and a restart always ends an epoch.
        memory.IsLogConfirmed |= State.Replicas.Length == 1 || State.LeaderEpoch.Value == 0;
        if (!HasWithdrawn && !memory.IsLogConfirmed)
        {
            Compare();
        }

        if (HasWithdrawn && Now >= resendAt)
        {
            resendAt = Now + settings.ProposalRetryMs;
            Send(memory.Withdrawal!);
        }

        return !IsPending;
    }

    /// <summary>Gives up the current leader epoch. <see cref="MayLead"/> must follow.</summary>
    public void Withdraw(Withdrawal withdrawal)
    {
        memory.Withdrawal = withdrawal;
        memory.IsLogConfirmed = false;
        resendAt = Now;
        OnWithdrawn(withdrawal);
    }

    /// <summary>Accepts another replica's state, or its announcement. <see cref="MayLead"/> must follow.</summary>
    public void OnState(in FollowerState state)
    {
        if (comparedIn != State.LeaderEpoch || !probes.TryGetValue(state.Stream.Follower, out var probe) || probe.Result is not null)
        {
            return;
        }

        if (state.Stream == probe.Stream with { Session = 0 })
        {
            // The replica has just learned of this epoch, and may have missed the request.
            Request(probe);
        }
        else if (state.Stream == probe.Stream && state.Asked == probe.Asked)
        {
            Compare(probe, state);
        }
    }

    protected abstract void Send(NodeId node, in FetchState request);

    /// <summary>Sends the withdrawal to the controller. It is repeated until the image shows a new leader epoch.</summary>
    protected abstract void Send(Withdrawal withdrawal);

    protected abstract void OnWithdrawn(Withdrawal withdrawal);

    /// <summary>Reports that the replica leads although these candidates never responded.</summary>
    protected abstract void OnUnverified(IReadOnlyList<NodeId> missing);

    private void Compare()
    {
        if (comparedIn != State.LeaderEpoch)
        {
            (comparedIn, startedAt) = (State.LeaderEpoch, Now);
            probes.Clear();
        }

        var logs = new List<ComparedLog>();
        foreach (var replica in State.Replicas.Where(replica => replica.Node != self))
        {
            if (Continue(replica).Result is { } result)
            {
                logs.Add(result with { Replica = replica });
            }
        }

        var isOverdue = Now - startedAt >= settings.CandidateTimeoutMs;
        if (!new ElectionRule(self, State, Offsets, Epochs.Latest, logs, isOverdue).TryDecide(out var withdrawal))
        {
            return;
        }

        comparedIn = LeaderEpoch.Unknown;
        if (withdrawal is not null)
        {
            Withdraw(withdrawal);
            return;
        }

        memory.IsLogConfirmed = true;
        var candidates =
            State.Replicas.Select(static replica => replica.Node).Where(node => node != self && State.IsCandidate(node)).ToList();
        if (candidates.Count > 0 && !logs.Any(log => candidates.Contains(log.Replica.Node)))
        {
            OnUnverified(candidates);
        }
    }

    /// <summary>Starts the comparison with a replica, also after it has registered again, or repeats an unanswered request.</summary>
    private Probe Continue(ReplicaInfo replica)
    {
        var stream = new StreamKey(State.LeaderEpoch, self, State.Find(self)!.Value.BrokerEpoch, replica.Node, replica.BrokerEpoch, 0);
        if (!probes.TryGetValue(replica.Node, out var probe) || probe.Stream with { Session = 0 } != stream)
        {
            probes[replica.Node] = probe = new Probe(stream with { Session = memory.NextSession() });
            Request(probe);
        }
        else if (probe.Result is null && Now >= probe.RetryAt)
        {
            // A new session, because the replica ignores one that a broken link has ended.
            probe.Stream = stream with { Session = memory.NextSession() };
            Request(probe);
        }

        return probe;
    }

    private void Request(Probe probe)
    {
        probe.RetryAt = Now + probe.BackoffMs(settings);
        Send(probe.Stream.Follower, new FetchState(probe.Stream, probe.Asked));
    }

    private void Compare(Probe probe, in FollowerState other)
    {
        var (start, end) = (Offsets.LogStartOffset, Offsets.LogEndOffset);
        probe.LatestEpoch = other.Asked == LeaderEpoch.Unknown ? other.End.Epoch : probe.LatestEpoch;
        var older = LeaderEpoch.Unknown;
        var found = other.LogEndOffset <= start ? other.LogEndOffset : LogDivergence.Find(Epochs, start, end, other, out older);
        if (found is not { } divergence)
        {
            probe.Asked = older;
            Request(probe);
            return;
        }

        var relation =
            divergence >= other.LogEndOffset ? LogRelation.Contained : divergence >= end ? LogRelation.Longer : LogRelation.Diverged;
        probe.Result = new ComparedLog(
            default, relation, divergence, probe.LatestEpoch, other.LogStartOffset, other.LogEndOffset, other.HighWatermark);
    }

    /// <summary>The comparison with one replica.</summary>
    private sealed class Probe(StreamKey stream)
    {
        private int requests;

        public StreamKey Stream { get; set; } = stream;

        public LeaderEpoch Asked { get; set; } = LeaderEpoch.Unknown;

        public LeaderEpoch LatestEpoch { get; set; } = LeaderEpoch.Unknown;

        public MonotonicTime RetryAt { get; set; }

        public ComparedLog? Result { get; set; }

        public long BackoffMs(LeaderSettings settings) => Math.Min(settings.ProbeRetryMs * ++requests, settings.ProbeRetryMaxMs);
    }
}
