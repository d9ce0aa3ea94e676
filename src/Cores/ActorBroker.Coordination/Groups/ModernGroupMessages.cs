namespace ActorBroker.Coordination.Groups;

/// <summary>A record of a group that the coordinator assigns.</summary>
/// <param name="Type">Of the group that it belongs to.</param>
public abstract record ModernGroupRecord(string GroupId, GroupType Type) : GroupRecord(GroupId)
{
    /// <summary>It takes back what an earlier one with the same key said.</summary>
    public abstract bool IsTombstone { get; }
}

/// <param name="Value">Counts what makes a new assignment necessary.</param>
/// <param name="TopicsHash">Of the subscribed topics, for comparison only; 0 for none.</param>
public sealed record GroupEpoch(int Value, long TopicsHash);

/// <param name="Value">The group's epoch for which the target assignment was computed.</param>
/// <param name="ComputedAtMs">Milliseconds since 1970; 0 unknown.</param>
public sealed record TargetAssignmentEpoch(int Value, long ComputedAtMs);

/// <summary>A request that only one type of group understands.</summary>
/// <param name="Type">The type.</param>
public abstract record ModernGroupRequest(RequestToken Token, GroupType Type) : GroupRequest(Token)
{
    /// <summary>The client joins: its group comes into being when there is none.</summary>
    public virtual bool CreatesGroup => false;

    public override bool IsBoundedWrite => true;

    /// <summary>The reply that refuses it as a whole.</summary>
    public abstract ModernGroupReply Refuse(CoordinatorError error);
}

/// <summary>The answer to a <see cref="ModernGroupRequest"/>.</summary>
/// <param name="Message">What to tell people of an error; null for nothing more than its name.</param>
public abstract record ModernGroupReply(CoordinatorError Error, string? Message = null) : GroupReply
{
    /// <summary>The same client is told that it was not done.</summary>
    public abstract ModernGroupReply Refuse(CoordinatorError error);
}

/// <summary>Something else that happens to a group that the coordinator assigns: what a task found, for example.</summary>
public abstract record ModernGroupEvent : CoordinatorEvent;

/// <summary>The partitions that an operator withholds from the group have changed.</summary>
internal sealed record WithheldChanged : ModernGroupEvent;
