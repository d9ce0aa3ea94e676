using ActorBroker.Coordination.Explanations;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>The members of a group that the coordinator assigns: what the log has of them, and how they live. The group's offsets are kept by <see cref="GroupCore"/>, whatever the type.</summary>
internal abstract class ModernGroup : IOffsetRules
{
    public abstract GroupType Type { get; }

    /// <summary>The log has something of it.</summary>
    public abstract bool IsStored { get; }

    public abstract bool HasMembers { get; }

    /// <summary>Whether nothing of the group matters but its offsets when it has no members: it may go, or become one of another type.</summary>
    public virtual bool IsForgottenWhenEmpty => true;

    /// <summary>As lists show it.</summary>
    public abstract GroupState State { get; }

    /// <summary>How far its rebalance is. Lists tell less of some types.</summary>
    public virtual GroupState Progress => State;

    /// <summary>What keeps all members from getting anything, for people; null when nothing does.</summary>
    public virtual string? Obstacle => null;

    /// <summary>When the group becomes a classic one: in which epochs its members are.</summary>
    public virtual IReadOnlyDictionary<string, int>? LastEpochs => null;

    /// <summary>Counts what makes a new assignment necessary.</summary>
    public abstract int Epoch { get; }

    public abstract MemberList Members { get; }

    /// <summary>Gets or sets the source of the partitions that no member may have.</summary>
    public Func<PartitionSelection> Withheld { get; set; } = static () => PartitionSelection.None;

    /// <summary>Gets the members as they are now; null if this type does not apply <see cref="Withheld"/>.</summary>
    public virtual ISteerableMembers? Steerable => null;

    /// <summary>Says of each member whether others wait for it, and for whom it waits.</summary>
    public abstract IReadOnlyList<MemberExplanation> Explain();

    /// <summary>Takes in one committed record.</summary>
    /// <exception cref="ArgumentException">It contradicts those before it.</exception>
    public abstract void Apply(ModernGroupRecord record);

    /// <summary>Returns the state of a stored group that has neither members nor pending work; otherwise null.</summary>
    public abstract IdleGroup? TryRest();

    /// <summary>Gives a new group the state that <see cref="TryRest"/> returned.</summary>
    public abstract void Restore(IdleGroup idle);

    /// <summary>What is not durable begins: after a load, or when a classic group became this one.</summary>
    public abstract void Begin(long nowMs);

    /// <summary>A request of a member, or about members; it is answered now or later.</summary>
    public abstract void On(GroupRequest request, long nowMs);

    public virtual void On(ModernGroupEvent told, long nowMs)
    {
    }

    /// <summary>Removes the state, other than committed offsets, of topics that no longer exist.</summary>
    public virtual void DropDeletedTopics(long nowMs)
    {
    }

    /// <summary>Ends what has lasted too long, and asks for the next wake-up.</summary>
    public abstract void Tick(long nowMs);

    public abstract void OnWritten(IReadOnlyList<GroupRecord> records, long nowMs);

    public abstract void OnNotWritten(IReadOnlyList<GroupRecord> records, long nowMs);

    /// <summary>The members that these records take out of the group.</summary>
    public abstract IReadOnlyList<Departure> GoneBy(IReadOnlyList<GroupRecord> records);

    /// <summary>The requests that wait for a write of others. They are the caller's to answer now.</summary>
    public abstract IReadOnlyList<GroupRequest> TakeWaiting();

    /// <summary>The records that take the group out of the log, without its offsets.</summary>
    public abstract IReadOnlyList<GroupRecord> Tombstones();

    public abstract CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, long nowMs);

    public abstract CoordinatorError CheckFetch(GroupRequest.FetchOffsets request);

    public virtual bool MayDeleteOffsets => true;

    public abstract bool IsSubscribed(string topic);

    /// <summary>Gets the topics for which the members are expected to commit offsets. A topic may be repeated.</summary>
    internal virtual IEnumerable<string> CommittedTopics => [];

    /// <summary>An offset is kept while somebody might read on from it.</summary>
    public virtual long? RetentionStartMs(string topic, CommittedOffset offset) => IsSubscribed(topic) ? null : offset.CommitTimestampMs;
}
