namespace ActorBroker.Coordination.Groups;

/// <summary>What the members of a group mean for its offsets; each type of group has its own rules.</summary>
internal interface IOffsetRules
{
    /// <summary>Whether offsets may be deleted at all while there are members.</summary>
    bool MayDeleteOffsets { get; }

    /// <summary>Whether this client may commit these offsets. Who may is alive.</summary>
    CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, long nowMs);

    CoordinatorError CheckFetch(GroupRequest.FetchOffsets request);

    /// <summary>Members read the topic, or might.</summary>
    bool IsSubscribed(string topic);

    /// <summary>From when on an offset is kept no longer than the retention, milliseconds since 1970; null while it is in use (KIP-211).</summary>
    long? RetentionStartMs(string topic, CommittedOffset offset);
}
