namespace ActorBroker.Model.Services;

/// <summary>What queues need from a broker beyond the Kafka protocol. Implementations are thread-safe.</summary>
internal interface IQueueGateway
{
    /// <summary>Gets whether the controller may have fenced this node without its knowledge.</summary>
    bool MayBeFenced { get; }

    /// <summary>Returns a topic's first partition if this node serves it as the leader; otherwise null.</summary>
    ILeaderLog? OpenLog(string topic);

    /// <summary>Returns whether this node leads a topic's first partition, and whether that has records; null if it is unknown.</summary>
    (bool IsLeader, bool HasRecords)? Inspect(string topic);

    /// <summary>Returns whether an existing topic has the name, or one that collides with it.</summary>
    bool IsTopicNameTaken(string name);

    /// <summary>Returns whether two topics with these names cannot both exist.</summary>
    bool TopicNamesCollide(string left, string right);

    /// <summary>Opens an authenticated stream to a service on another broker.</summary>
    /// <exception cref="IOException">The broker is unreachable.</exception>
    Task<Stream> OpenPeerAsync(int nodeId, string service, CancellationToken cancellation);

    /// <summary>Counts bytes against a caller's produce or fetch quota, and returns the milliseconds for which it must pause.</summary>
    int RecordQuota(CallerIdentity caller, string clientId, bool isProduce, long bytes);
}

/// <summary>A partition during one leader epoch, with the state of the share group that has the topic's name.</summary>
internal interface ILeaderLog : IDisposable
{
    /// <summary>Gets whether this node still leads the partition in that epoch.</summary>
    bool IsServing { get; }

    /// <summary>Gets whether another leader may have been elected without this node's knowledge, as after a pause.</summary>
    bool MayBeReplaced { get; }

    long StartOffset { get; }

    /// <summary>Gets the end of the committed records.</summary>
    long StableOffset { get; }

    long EndOffset { get; }

    /// <summary>Gets the size of the log on disk.</summary>
    long SizeBytes { get; }

    /// <summary>Returns an offset of this leader's log as a position that a later leader can validate.</summary>
    LogPosition PositionAt(long offset);

    /// <summary>Returns the position's offset, or the earlier one at which this log diverges from the log that was read.</summary>
    long Validate(LogPosition position);

    /// <summary>Gets the topic's settings that a queue cannot work with, as a text; null if there are none.</summary>
    string? UnsafeSettings { get; }

    /// <summary>Appends a batch with acks=all.</summary>
    void Append(byte[] batch, ILogAppendObserver observer);

    /// <summary>Returns whole batches from the one that contains an offset, without control batches and aborted transactions.</summary>
    /// <remarks>The bytes are valid until the calling thread reads from any log again.</remarks>
    /// <param name="next">The offset after the last batch that was read or skipped.</param>
    /// <exception cref="IOException">The log cannot be read there.</exception>
    ReadOnlyMemory<byte> Read(long from, int maxBytes, out long next);

    /// <summary>Calls back once, when more records are committed or the replica's role changes. The callback must not block.</summary>
    void Watch(Action changed);

    /// <summary>Deletes the records below an offset. Failures are ignored.</summary>
    Task TrimAsync(long offset);

    /// <summary>Waits, without a time limit, until the high watermark covers every record that any leader has confirmed.</summary>
    /// <param name="includesPending">Whether this leader's own appends so far must be committed too.</param>
    /// <exception cref="IOException">The leadership has ended.</exception>
    Task CatchUpAsync(bool includesPending, CancellationToken cancellation);

    /// <summary>Returns the group's state, and fences the writes of earlier leaders; null if the group has no state.</summary>
    /// <remarks>Progress in records that the log has lost is discarded. Call <see cref="CatchUpAsync"/> first.</remarks>
    /// <exception cref="IOException">The state is unavailable, or a later leader has read it.</exception>
    Task<ShareProgressState?> ReadProgressAsync();

    /// <summary>Merges a change into the state: for each offset, the higher delivery count wins.</summary>
    /// <exception cref="IOException">The state is unavailable, or this leader is fenced.</exception>
    Task WriteProgressAsync(ShareProgressState change);

    /// <summary>Replaces the state that was last read, or creates it. Read it again before writing.</summary>
    /// <exception cref="IOException">The state is unavailable.</exception>
    Task ResetProgressAsync(long startOffset);
}

/// <summary>Follows an append. The methods are called on the replica's thread, and must not block.</summary>
internal interface ILogAppendObserver
{
    /// <summary>Reports that the batch is in the log, so that no later append can precede it. The call may be omitted.</summary>
    void OnWritten();

    /// <param name="baseOffset">The offset of the first record, if it is committed.</param>
    void OnCompleted(ConditionalAppendStatus status, long baseOffset, string? reason);
}

/// <summary>The stored progress of a share group in a partition, or a change to it.</summary>
/// <param name="StartOffset">The first unfinished offset; -1 if it is undecided.</param>
/// <param name="FinishedCount">The number of finished offsets above it, from which tools compute the lag.</param>
internal sealed record ShareProgressState(long StartOffset, int FinishedCount, IReadOnlyList<ShareProgressRange> Ranges)
{
    /// <summary>Gets the truncation for which the read has discarded progress, if any.</summary>
    public LogBreak? Break { get; init; }

    /// <summary>Gets what the queue stores atomically with the ranges; null for nothing. The bytewise greatest value wins.</summary>
    public byte[]? Checkpoint { get; init; }
}

/// <summary>Offsets with the same state, including both ends.</summary>
internal readonly record struct ShareProgressRange(long First, long Last, bool IsFinished, short DeliveryCount);
