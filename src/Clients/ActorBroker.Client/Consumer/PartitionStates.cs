using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>A partition to fetch from an offset.</summary>
internal readonly record struct FetchTarget(PartitionState State, long Offset, int Epoch, int LastFetchedEpoch)
{
    public TopicPartition Partition => State.Partition;
}

/// <summary>The partitions that a consumer reads, their positions and what was fetched but not consumed. Safe for several threads.</summary>
/// <param name="figures">Where records are counted that were handed out; null for nowhere.</param>
internal sealed class PartitionStates(OwnFigures? figures = null)
{
    private const int MaxBufferedFetches = 2;

    /// <summary>Bounds the decompressed values that one call drains from a partition.</summary>
    private const int MaxDrainedBytes = 4 << 20;

    private readonly Dictionary<TopicPartition, PartitionState> states = [];
    private readonly Queue<PartitionState> ready = [];
    private readonly PartitionHandover handover = new();
    private readonly Lock gate = new();
    private PartitionState? inHand;
    private long bufferedBytes;
    private long lastFetchRank;
    private KafkaException? failure;

    public long BufferedBytes => Volatile.Read(ref bufferedBytes);

    /// <summary>The fetch that caused <see cref="failure"/>, if any. A seek makes its error obsolete.</summary>
    private FetchTarget? failedFetch;

    /// <summary>Gets whether only the offsets from <see cref="PartitionState.Store"/> are committed.</summary>
    public bool CommitsStored { get; init; }

    /// <summary>Gets whether a record is finished by the next consume call. Otherwise the application has it until it commits.</summary>
    public bool FinishesOnConsume { get; init; } = true;

    public IReadOnlyList<TopicPartition> Assigned
    {
        get
        {
            lock (gate)
            {
                return [.. states.Keys];
            }
        }
    }

    /// <summary>Gets whether a partition is left out of fetches because its buffer is full.</summary>
    public bool HasBacklog
    {
        get
        {
            lock (gate)
            {
                return states.Values.Any(static state => state.Buffered.Count >= MaxBufferedFetches);
            }
        }
    }

    /// <summary>Returns whether the unconsumed bytes reach a limit. Paused partitions must not stall the rest, and do not count.</summary>
    public bool IsBufferFull(long maxBytes)
    {
        lock (gate)
        {
            return bufferedBytes >= maxBytes && maxBytes <= states.Values
                .Where(static state => !state.IsPaused)
                .Sum(static state => state.Buffered.Sum(static records => (long)records.SizeInBytes));
        }
    }

    /// <param name="isHeld">Whether they wait for <see cref="Release"/>.</param>
    public void Add(IEnumerable<(TopicPartition Partition, long? Offset)> partitions, bool isHeld = false)
    {
        lock (gate)
        {
            foreach (var (partition, offset) in partitions)
            {
                var formerId = handover.FirstIdOf(partition.Topic);
                var state = new PartitionState(partition) { IsHeld = isHeld, FetchRank = ++lastFetchRank, FormerTopicId = formerId };
                if (states.TryAdd(partition, state) && offset is { } start)
                {
                    state.MoveTo(start);
                }
            }
        }
    }

    /// <param name="isConfirmed">False if the position's topic id is from another client's metadata.</param>
    public void Add(TopicPartition partition, LogPosition start, string? clusterId, bool isConfirmed)
    {
        lock (gate)
        {
            Add([(partition, null)]);
            states[partition].BindTopic(start.TopicId, clusterId, isConfirmed);
            states[partition].MoveTo(start.Offset, start.LeaderEpoch);
        }
    }

    public void Remove(IEnumerable<TopicPartition> partitions)
    {
        lock (gate)
        {
            foreach (var partition in partitions)
            {
                if (states.Remove(partition, out var state))
                {
                    Drop(state);
                    state.MoveTo(PartitionState.UnknownPosition);
                }
            }
        }
    }

    /// <summary>Removes partitions that the group has taken away, and rejects later commits for them.</summary>
    public void Revoke(IReadOnlyList<TopicPartition> partitions, bool isLost)
    {
        lock (gate)
        {
            StatesOf(partitions).ForEach(state => handover.OnRemoved(state, isLost));
            Remove(partitions);
        }
    }

    /// <summary>Stops returning records of the partitions, and completes when the application is not processing any.</summary>
    public Task HoldUntilReleased(IReadOnlyList<TopicPartition> partitions)
    {
        lock (gate)
        {
            Hold(partitions);
            return handover.WhenReleased(StatesOf(partitions));
        }
    }

    /// <summary>Runs with the rules for moving partitions.</summary>
    public void WithHandover(Action<PartitionHandover> action)
    {
        lock (gate)
        {
            action(handover);
        }
    }

    /// <inheritdoc cref="PartitionHandover.Check"/>
    public KafkaException? CheckCommit(TopicPartition partition, long offset, bool isMember)
    {
        lock (gate)
        {
            var state = states.GetValueOrDefault(partition);
            return state?.CheckCommit(offset) ?? (isMember ? handover.Check(partition, offset, state) : null);
        }
    }

    /// <summary>Hands out nothing of these partitions any more.</summary>
    public void Hold(IEnumerable<TopicPartition> partitions) => SetHeld(partitions, isHeld: true);

    /// <summary>Reads these partitions from now on.</summary>
    public void Release(IEnumerable<TopicPartition> partitions) => SetHeld(partitions, isHeld: false);

    /// <summary>Runs with the state of an assigned partition.</summary>
    /// <exception cref="KafkaException">The partition is not assigned.</exception>
    public T With<T>(TopicPartition partition, Func<PartitionState, T> action)
    {
        lock (gate)
        {
            return states.TryGetValue(partition, out var state)
                ? action(state)
                : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"{partition} is not assigned to this consumer");
        }
    }

    /// <summary>Reads a position from a partition's state. Returns null if the partition is not assigned.</summary>
    public LogPosition? Find(TopicPartition partition, Func<PartitionState, LogPosition?> read)
    {
        lock (gate)
        {
            return states.TryGetValue(partition, out var state) ? read(state) : null;
        }
    }

    /// <summary>Moves a position by hand; what was fetched before is thrown away.</summary>
    public void Seek(TopicPartition partition, long? offset, OffsetSpec? reset, int leaderEpoch = PartitionState.NoLeaderEpoch)
    {
        With(partition, state =>
        {
            Drop(state);
            handover.OnSeek(partition);
            if (state.IsRecreationReported)
            {
                state.AcceptRecreation();
            }

            if (offset is { } to)
            {
                state.Seek(to, leaderEpoch);
            }
            else
            {
                state.Reset(reset!);
            }

            return true;
        });
    }

    /// <summary>Partitions whose position has to be found, with the rule where one is set.</summary>
    public List<(FetchTarget Target, OffsetSpec? Reset)> Unresolved()
    {
        lock (gate)
        {
            return [.. states.Values.Where(state => state is { IsHeld: false, Position: PartitionState.UnknownPosition })
                .Select(static state => (TargetOf(state), state.ResetTo))];
        }
    }

    /// <summary>Sets a position that was found out, unless it was moved meanwhile.</summary>
    /// <returns>The position that was out of range, if this ends a reset.</returns>
    public long? Resolve(FetchTarget target, long offset, int leaderEpoch)
    {
        lock (gate)
        {
            if (!IsCurrent(target))
            {
                return null;
            }

            var outOfRange = target.State.ResetFrom;
            target.State.MoveTo(offset, leaderEpoch);
            return outOfRange;
        }
    }

    /// <summary>Forgets a position that the broker refused, unless it was moved meanwhile.</summary>
    public void Invalidate(FetchTarget target, OffsetSpec reset) => IfCurrent(target, state =>
    {
        var position = state.Position;
        Drop(state);
        state.Reset(reset);
        state.ResetFrom = position;
    });

    /// <summary>Makes the next fetch of a partition skip the validation by leader epoch.</summary>
    public void ForgetLeaderEpochs(FetchTarget target) => IfCurrent(target, static state => state.ForgetLeaderEpochs());

    /// <summary>Runs with a fetched partition's state, unless its position was moved meanwhile.</summary>
    public void IfCurrent(FetchTarget target, Action<PartitionState> action)
    {
        lock (gate)
        {
            if (IsCurrent(target))
            {
                action(target.State);
            }
        }
    }

    /// <summary>Runs with each partition, under the lock.</summary>
    public void ForEach(Action<PartitionState> action)
    {
        lock (gate)
        {
            foreach (var state in states.Values)
            {
                action(state);
            }
        }
    }

    /// <summary>Handles a leader's report that its log diverges from the fetched records (KIP-320).</summary>
    /// <param name="end">The end of the last leader epoch that the log and the fetched records have in common.</param>
    /// <param name="mayRewind">Whether the position may move back. Otherwise the application receives an error.</param>
    /// <returns>Whether the position moved back.</returns>
    public bool Diverge(FetchTarget target, OffsetAndMetadata end, bool mayRewind)
    {
        lock (gate)
        {
            var state = target.State;
            if (!IsCurrent(target))
            {
                return false;
            }

            DropBuffered(state);
            if (state.Position <= end.Offset)
            {
                state.Refetch(Math.Min(state.PositionLeaderEpoch, end.LeaderEpoch));
                return false;
            }

            if (mayRewind)
            {
                state.MoveTo(end.Offset, end.LeaderEpoch);
                return true;
            }

            state.Refetch(state.PositionLeaderEpoch);
            Fail(new LogTruncationException(state.Partition, state.Position, end), TargetOf(state));
            return false;
        }
    }

    /// <summary>Partitions that may be fetched now; they count as being fetched until <see cref="EndFetch"/>.</summary>
    public List<FetchTarget> BeginFetch(Func<PartitionState, bool> wanted, long now)
    {
        lock (gate)
        {
            var targets = new List<FetchTarget>();
            foreach (var state in states.Values)
            {
                if (state is { IsPaused: false, IsHeld: false, IsFetching: false, Position: >= 0, Buffered.Count: < MaxBufferedFetches }
                    && state.NotBefore <= now && wanted(state))
                {
                    state.IsFetching = true;
                    targets.Add(TargetOf(state));
                }
            }

            // The broker fills a response in request order, so a fixed order would starve the last partitions (KIP-74).
            targets.Sort(static (left, right) => left.State.FetchRank.CompareTo(right.State.FetchRank));
            return targets;
        }
    }

    /// <summary>Ends a fetch of one partition, with what it brought.</summary>
    /// <returns>Whether there is something new to consume.</returns>
    public bool EndFetch(FetchTarget target, FetchedRecords? records, long notBefore = 0, long? endOffset = null)
    {
        lock (gate)
        {
            var state = target.State;
            state.IsFetching = false;
            state.NotBefore = notBefore;
            state.End = (endOffset, Environment.TickCount64);
            if (records is null || records.NextFetchOffset <= target.Offset || !IsCurrent(target))
            {
                return false;
            }

            state.Buffer(records);
            state.FetchRank = ++lastFetchRank;
            bufferedBytes += records.SizeInBytes;
            ready.Enqueue(state);
            return true;
        }
    }

    /// <summary>An error that no retry can mend goes to the user with the next call.</summary>
    public void Fail(KafkaException failure, FetchTarget? fetch = null)
    {
        lock (gate)
        {
            if (this.failure is null || IsFailureObsolete())
            {
                (this.failure, failedFetch) = (failure, fetch);
            }
        }
    }

    /// <summary>The next record of any partition; the record before counts as processed now.</summary>
    /// <param name="hasRoom">Whether a fetch was used up, so that the next one can begin.</param>
    /// <exception cref="KafkaException">An error that has to be told.</exception>
    public bool TryConsume(out ConsumeResult record, out bool hasRoom)
    {
        lock (gate)
        {
            FinishInHand();
            handover.BeginConsume(FinishesOnConsume);
            if (!TryTake(out record, out hasRoom))
            {
                return false;
            }

            inHand!.InUseUntil = record.Offset + 1;
            handover.EndConsume();
            return true;
        }
    }

    private bool TryTake(out ConsumeResult record, out bool hasRoom)
    {
        hasRoom = false;
        if (this.failure is { } failure)
        {
            this.failure = null;
            if (!IsFailureObsolete())
            {
                throw failure;
            }
        }

        for (var left = ready.Count; left > 0; left--)
        {
            var state = ready.Peek();
            if (TryConsume(state, out record!))
            {
                inHand = state;
                return true;
            }

            ready.Dequeue();
            hasRoom = true;
            if ((state.IsPaused || state.IsHeld) && state.Buffered.Count > 0)
            {
                ready.Enqueue(state);
            }
        }

        record = null!;
        return false;
    }

    /// <summary>Consumes records until they reach a count or a decompressed size. Returns whether a fetch was used up.</summary>
    public bool Drain(List<ConsumeResult> records, int maxCount, long maxBytes)
    {
        lock (gate)
        {
            var hasRoom = false;
            while (WantsMore() && TryTakeNext(out var record, out var isUsedUp))
            {
                Add(record);
                hasRoom |= isUsedUp;
                var state = inHand!;
                while (WantsMore() && state.Buffered.Peek().HasOpenedRecords && TryConsume(state, out record))
                {
                    Add(record!);
                }
            }

            return hasRoom || WantsMore();
        }

        // The caller coordinates its records with a rebalance listener, so they do not delay a revocation.
        bool TryTakeNext(out ConsumeResult record, out bool isUsedUp)
        {
            FinishInHand();
            return TryTake(out record, out isUsedUp);
        }

        bool WantsMore() => records.Count < maxCount && maxBytes > 0;

        void Add(ConsumeResult record)
        {
            records.Add(record);
            maxBytes -= record.Key.GetValueOrDefault().Length + record.Value.GetValueOrDefault().Length;
            for (var i = 0; i < record.Headers.Count; i++)
            {
                maxBytes -= record.Headers[i].Key.Length + record.Headers[i].Value.GetValueOrDefault().Length;
            }
        }
    }

    /// <summary>Counts the record that the user holds as processed.</summary>
    public void FinishInHand()
    {
        lock (gate)
        {
            if (inHand is { } processed)
            {
                processed.MarkProcessed();
                processed.InUseUntil = FinishesOnConsume ? null : processed.InUseUntil;
                inHand = null;
            }
        }
    }

    /// <summary>Consumes from one partition until the list has a given count. Another partition's error is not thrown.</summary>
    /// <param name="hasRoom">Whether a fetch was used up.</param>
    public (LogPosition Position, long? End, long EndSeenAt) Drain(
        TopicPartition partition, List<ConsumeResult> records, int maxCount, out bool hasRoom)
    {
        lock (gate)
        {
            if (failure is { } error && !IsFailureObsolete() && (failedFetch?.Partition ?? partition) == partition)
            {
                failure = null;
                throw error;
            }

            var state = states[partition];
            var (fetches, bytes) = (state.Buffered.Count, 0L);
            ready.Clear();
            while (records.Count < maxCount && bytes < MaxDrainedBytes && state is { Buffered.Count: > 0, IsPaused: false, IsHeld: false })
            {
                if (TryConsume(state, out var record))
                {
                    records.Add(record!);
                    bytes += record!.Value.GetValueOrDefault().Length;
                }
            }

            hasRoom = state.Buffered.Count < fetches;
            return (state.Current, state.End.Offset, state.End.SeenAt);
        }
    }

    /// <summary>Positions, without the record that the user holds, where they differ from what is committed.</summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> Uncommitted(IReadOnlyCollection<TopicPartition>? only = null)
    {
        lock (gate)
        {
            return states.Values
                .Where(state => only is null || only.Contains(state.Partition))
                .Select(state => (State: state, Offset: CommitsStored ? state.Stored : new(state.SafePosition, state.SafeLeaderEpoch)))
                .Where(static one => one.Offset is { Offset: >= 0 } next && one.State.NeedsCommit(next))
                .ToDictionary(static one => one.State.Partition, static one => one.Offset!.Value);
        }
    }

    /// <param name="finishes">False if the offset may be from before a truncation, and so says nothing about the record in use.</param>
    public void MarkCommitted(TopicPartition partition, OffsetAndMetadata offset, bool finishes = false)
    {
        lock (gate)
        {
            if (states.TryGetValue(partition, out var state))
            {
                state.Committed = (offset.Offset, offset.LeaderEpoch);
                if (finishes)
                {
                    state.Finish(offset);
                    handover.ReleaseIfUnused();
                }
            }
        }
    }

    /// <summary>The next record of the oldest fetch of a partition; at its end another partition has its turn.</summary>
    private bool TryConsume(PartitionState state, out ConsumeResult? record)
    {
        record = null;
        if (state.IsPaused || state.IsHeld || !state.Buffered.TryPeek(out var fetched))
        {
            return false;
        }

        try
        {
            if (fetched.TryNext(out record!))
            {
                state.Advance(fetched);
                return true;
            }
        }
        catch (KafkaException)
        {
            // The rest of the fetch is not to be skipped: fetch again from the damaged place.
            state.Advance(fetched);
            Drop(state);
            state.MoveTo(state.Position, state.PositionLeaderEpoch);
            throw;
        }

        state.Advance(fetched);
        state.MarkProcessed();
        state.Buffered.Dequeue();
        bufferedBytes -= fetched.SizeInBytes;
        Count(state.Partition, fetched.Taken);
        return false;
    }

    private List<PartitionState> StatesOf(IEnumerable<TopicPartition> partitions) =>
        [.. partitions.Select(states.GetValueOrDefault).OfType<PartitionState>()];

    private void SetHeld(IEnumerable<TopicPartition> partitions, bool isHeld)
    {
        lock (gate)
        {
            foreach (var partition in partitions)
            {
                if (states.TryGetValue(partition, out var state))
                {
                    state.IsHeld = isHeld;
                }
            }
        }
    }

    private void Count(TopicPartition partition, int records)
    {
        ClientTelemetry.CountConsumed(partition, records);
        figures?.CountRecords(records);
    }

    /// <summary>Whether the partition is still assigned and its position was not moved since the fetch started.</summary>
    private bool IsCurrent(FetchTarget target) =>
        states.TryGetValue(target.Partition, out var state) && ReferenceEquals(state, target.State) && state.Epoch == target.Epoch;

    private bool IsFailureObsolete() => failedFetch is { } fetch && !IsCurrent(fetch);

    public static FetchTarget TargetOf(PartitionState state) => new(state, state.FetchOffset, state.Epoch, state.FetchLeaderEpoch);

    private void DropBuffered(PartitionState state)
    {
        foreach (var fetched in state.Buffered)
        {
            bufferedBytes -= fetched.SizeInBytes;
            Count(state.Partition, fetched.Taken);
        }

        state.Buffered.Clear();
    }

    private void Drop(PartitionState state)
    {
        DropBuffered(state);
        if (ReferenceEquals(inHand, state))
        {
            inHand = null;
        }
    }
}
