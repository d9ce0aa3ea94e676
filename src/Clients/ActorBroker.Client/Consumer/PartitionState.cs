using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>What a consumer knows about one partition that it reads. Guarded by the lock of <see cref="PartitionStates"/>.</summary>
internal sealed class PartitionState(TopicPartition partition)
{
    public const long UnknownPosition = -1;
    public const int NoLeaderEpoch = -1;

    private Guid topicId;
    private Guid deletedTopicId;
    private long? deletedSeenSince;
    private bool wasRecreated;
    private string? clusterId;
    private (int Id, int LeaderEpoch, long Until)? preferredReplica;
    private int currentLeaderEpoch = NoLeaderEpoch;
    private long? leaderOutdatedSince;

    public TopicPartition Partition { get; } = partition;

    /// <summary>Gets the id of the topic to which the position belongs; empty until the metadata has it.</summary>
    public Guid TopicId => topicId;

    /// <summary>Gets the id of the deleted topic if this assignment has seen a recreation, and otherwise <see cref="TopicId"/>.</summary>
    public Guid FirstTopicId => deletedTopicId == Guid.Empty ? topicId : deletedTopicId;

    /// <summary>Gets the topic's id during the consumer's earlier assignments; empty if it had none.</summary>
    public Guid FormerTopicId { get; init; }

    /// <summary>Gets whether <see cref="TopicId"/> is from another client's metadata, which can be older or newer.</summary>
    public bool IsTopicUnconfirmed { get; private set; }

    /// <summary>The offset of the next record for the user; <see cref="UnknownPosition"/> until it is found out.</summary>
    public long Position { get; private set; } = UnknownPosition;

    /// <summary>Like <see cref="Position"/>, without the record that the user holds at the moment.</summary>
    public long SafePosition { get; private set; } = UnknownPosition;

    /// <summary>Gets the leader epoch of the record before <see cref="Position"/>.</summary>
    public int PositionLeaderEpoch { get; private set; } = NoLeaderEpoch;

    /// <summary>Gets the leader epoch of the record before <see cref="SafePosition"/>.</summary>
    public int SafeLeaderEpoch { get; private set; } = NoLeaderEpoch;

    /// <summary>Gets the position with its topic and epoch. A truncation or a recreation moves it in the background.</summary>
    public LogPosition Current => new(topicId, PositionLeaderEpoch, Position);

    /// <summary>Gets the position after the last consumed batch, in the log that it came from; null before the first.</summary>
    public LogPosition? Consumed { get; private set; }

    /// <summary>The last offset that the group's coordinator has.</summary>
    public (long Offset, int LeaderEpoch) Committed { get; set; } = (UnknownPosition, NoLeaderEpoch);

    /// <summary>Set when the position is to be found by this rule instead of the committed offset.</summary>
    public OffsetSpec? ResetTo { get; set; }

    public bool IsPaused { get; set; }

    /// <summary>Gets or sets the offset after the last record that the application may still be processing; null if it has none.</summary>
    public long? InUseUntil { get; set; }

    /// <summary>Gets the offset that the application has stored since the position was last moved.</summary>
    public OffsetAndMetadata? Stored { get; private set; }

    /// <summary>Gets the offset to which the position was last moved.</summary>
    public long Origin { get; private set; } = UnknownPosition;

    /// <summary>Gets or sets the position that was out of range, until the reset has found a new one.</summary>
    public long? ResetFrom { get; set; }

    /// <summary>Gets or sets whether the application was told that the topic was recreated. Its next seek accepts the new topic.</summary>
    public bool IsRecreationReported { get; set; }

    /// <summary>Set while the partition comes or goes and the user is told so: nothing of it is handed out, and its position is not looked for.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Whether a fetch of it is on its way.</summary>
    public bool IsFetching { get; set; }

    /// <summary>Gets or sets the broker of the latest fetch.</summary>
    public BrokerAddress? Source { get; set; }

    /// <summary>After an error: not to be fetched before this time.</summary>
    public long NotBefore { get; set; }

    /// <summary>Counts moves of the position other than by consuming; a fetch that started before such a move is thrown away.</summary>
    public int Epoch { get; private set; }

    public Queue<FetchedRecords> Buffered { get; } = [];

    public long FetchOffset { get; private set; }

    /// <summary>Gets the leader epoch of the record before <see cref="FetchOffset"/>, which the leader validates.</summary>
    public int FetchLeaderEpoch { get; private set; } = NoLeaderEpoch;

    /// <summary>Gets or sets the rank in a fetch request. The partition that returned records last has the highest.</summary>
    public long FetchRank { get; set; }

    /// <summary>Gets or sets the readable end offset in the last fetch response, and the time of that response.</summary>
    public (long? Offset, long SeenAt) End { get; set; }

    public void MoveTo(long offset, int leaderEpoch = NoLeaderEpoch)
    {
        (ResetTo, ResetFrom, Stored, Origin) = (null, null, null, offset);
        (Position, PositionLeaderEpoch) = (offset, leaderEpoch);
        MarkProcessed();
        Refetch(leaderEpoch);
    }

    /// <summary>Keeps what is stored below the offset, so that a retry of one record does not repeat the earlier ones.</summary>
    public void Seek(long offset, int leaderEpoch)
    {
        var (stored, origin) = (Stored, Origin);
        MoveTo(offset, leaderEpoch);
        (Stored, Origin) = (stored?.Offset <= offset ? stored : null, origin >= 0 ? Math.Min(origin, offset) : offset);
    }

    /// <summary>Marks the records below a committed offset as processed, or the next automatic commit would move the offset back.</summary>
    public void Finish(OffsetAndMetadata offset)
    {
        InUseUntil = offset.Offset >= InUseUntil ? null : InUseUntil;
        Stored = offset.Offset >= Stored?.Offset ? offset : Stored;
        if (offset.Offset > SafePosition && offset.Offset == Position)
        {
            MarkProcessed();
        }
    }

    public bool NeedsCommit(OffsetAndMetadata next) => !IsRecreationReported && (next.Offset, next.LeaderEpoch) != Committed;

    /// <summary>Returns the error for an offset that can only come from the deleted topic; otherwise null.</summary>
    public KafkaException? CheckCommit(long offset) => IsRecreationReported || (wasRecreated && offset > Math.Max(0, Position))
        ? new(ErrorCode.UnknownTopicId, $"Failed to commit offset {offset} of {Partition}: the topic was recreated after that record.")
        : null;

    /// <summary>Discards the prefetched records, and fetches from the position again.</summary>
    public void Refetch(int leaderEpoch)
    {
        Epoch++;
        Buffered.Clear();
        (FetchOffset, FetchLeaderEpoch) = (Position, leaderEpoch);
    }

    public void Buffer(FetchedRecords records)
    {
        (FetchOffset, FetchLeaderEpoch) = (records.NextFetchOffset, Plausible(records.LastLeaderEpoch));
        Buffered.Enqueue(records);
    }

    /// <summary>Ignores an offset that would move the commit back, such as one from an earlier assignment.</summary>
    public void Store(OffsetAndMetadata offset) => Stored = Origin >= 0 && offset.Offset > (Stored?.Offset ?? Origin) ? offset : Stored;

    /// <summary>Returns whether the position belongs to a deleted topic. A copy in another cluster has the same offsets.</summary>
    public bool IsRecreatedIn(ClusterSnapshot snapshot) => snapshot.ClusterId == clusterId && topicId != Guid.Empty
        && snapshot.Topics.GetValueOrDefault(Partition.Topic) is { Error: ErrorCode.None, TopicId: var id }
        && id != topicId && id != Guid.Empty && id != deletedTopicId;

    /// <summary>Ties a new position to the topic in the metadata. Returns whether that metadata has yet to be loaded.</summary>
    public bool BindTopic(ClusterSnapshot snapshot)
    {
        if (topicId != Guid.Empty || Position < 0)
        {
            return false;
        }

        var topic = snapshot.Topics.GetValueOrDefault(Partition.Topic);
        if (topic is { Error: ErrorCode.None } && topic.TopicId != deletedTopicId)
        {
            (topicId, clusterId) = (topic.TopicId, snapshot.ClusterId);
        }

        return topic is null;
    }

    /// <summary>Ties the position to the topic in which it was looked up.</summary>
    public void BindTopic(Guid id, string? cluster, bool isConfirmed) =>
        (topicId, clusterId, IsTopicUnconfirmed) = (id, cluster, !isConfirmed);

    /// <summary>Returns the counterpart of a position that was read before the topic was recreated, or in another cluster.</summary>
    public LogPosition Translate(LogPosition position) =>
        position.TopicId == Guid.Empty ? position with { TopicId = topicId }
        : wasRecreated && position.TopicId != topicId ? new(topicId, NoLeaderEpoch, 0)
        : position.MayBeIn(topicId) ? position
        : position.InCopy(topicId, null);

    /// <summary>Gives an epoch to a position without one, after that epoch's leader has accepted a fetch at it.</summary>
    public void AdoptLeaderEpoch(int leaderEpoch)
    {
        if (PositionLeaderEpoch == NoLeaderEpoch && FetchOffset == Position)
        {
            FetchLeaderEpoch = PositionLeaderEpoch = leaderEpoch;
        }
    }

    public void AcceptRecreation()
    {
        (deletedTopicId, topicId, IsRecreationReported, wasRecreated) = (topicId, Guid.Empty, false, true);
        (Committed, Stored) = ((UnknownPosition, NoLeaderEpoch), null);
    }

    /// <summary>Reads from the replica that the leader has chosen (KIP-392), or with null from the leader again.</summary>
    public void PreferReplica(int? id, long until = 0) => preferredReplica = id is { } node ? (node, currentLeaderEpoch, until) : null;

    /// <summary>Returns the preferred replica while it is in sync and its leader is unchanged; otherwise null.</summary>
    public BrokerAddress? FindPreferredReplica(ClusterSnapshot snapshot, long now) =>
        preferredReplica is var (id, leaderEpoch, until) && now < until
        && snapshot.Topics[Partition.Topic].Partitions[Partition.Partition] is var known
        && known.LeaderEpoch == leaderEpoch && known.Isr.Contains(id)
            ? snapshot.Brokers.GetValueOrDefault(id)
            : null;

    public void MarkProcessed() => (SafePosition, SafeLeaderEpoch) = (Position, PositionLeaderEpoch);

    public void ForgetLeaderEpochs() => FetchLeaderEpoch = PositionLeaderEpoch = SafeLeaderEpoch = NoLeaderEpoch;

    /// <summary>
    /// Returns whether the leader in the metadata may be fetched from. A leader with an older epoch than the position was
    /// replaced, and would report the position as out of range.
    /// </summary>
    /// <param name="maxWaitMs">
    /// How long to wait for newer metadata. After that, the position's epoch is assumed to come from another log, as with
    /// offsets copied from another cluster.
    /// </param>
    public bool TryAcceptLeader(ClusterSnapshot snapshot, long now, int maxWaitMs)
    {
        var currentId = snapshot.Topics[Partition.Topic].TopicId;
        if (currentId != Guid.Empty && currentId == deletedTopicId)
        {
            // A broker has not seen the deletion yet. If that lasts, the id that seemed newer was the outdated one.
            deletedTopicId = now - (deletedSeenSince ??= now) >= maxWaitMs ? Guid.Empty : deletedTopicId;
            return false;
        }

        (deletedSeenSince, IsTopicUnconfirmed) = (null, false);
        var isCopy = topicId != Guid.Empty && topicId != currentId;
        (topicId, clusterId, currentLeaderEpoch) = (currentId, snapshot.ClusterId, snapshot.LeaderEpochOf(Partition));
        if (isCopy || currentLeaderEpoch == NoLeaderEpoch || now - leaderOutdatedSince >= maxWaitMs)
        {
            ForgetLeaderEpochs();
        }

        leaderOutdatedSince = FetchLeaderEpoch > currentLeaderEpoch ? leaderOutdatedSince ?? now : null;
        return leaderOutdatedSince is null;
    }

    public void Reset(OffsetSpec spec)
    {
        MoveTo(UnknownPosition);
        ResetTo = spec;
    }

    public void Advance(FetchedRecords records)
    {
        if (records.Position > Position)
        {
            (Position, PositionLeaderEpoch) = (records.Position, Plausible(records.PositionLeaderEpoch));
            Consumed = Current;
        }
    }

    /// <summary>A batch's epoch is outside its checksum, and cannot be validated if it is above the leader's.</summary>
    private int Plausible(int leaderEpoch) => leaderEpoch >= 0 && leaderEpoch <= currentLeaderEpoch ? leaderEpoch : NoLeaderEpoch;
}
