namespace ActorBroker.Coordination.Groups;

/// <summary>A type of group whose members heartbeat and whose coordinator assigns, as a <see cref="GroupKind"/> is told of it. One object makes all groups of the type.</summary>
public abstract class ModernGroupKind
{
    public abstract GroupType Type { get; }

    internal abstract ModernGroup Create(string groupId, CoordinatorEffects<GroupRecord, GroupReply> effects);

    /// <summary>The records that make a classic group one of this type with the same members.</summary>
    /// <param name="classic">As of its last generation.</param>
    /// <param name="refusal">How the request that wanted it is refused when it cannot be.</param>
    /// <returns>Null when it cannot be.</returns>
    internal virtual IReadOnlyList<GroupRecord>? Upgrade(string groupId, GroupSnapshot classic, ModernGroupRequest request, out GroupReply? refusal)
    {
        refusal = request.Refuse(CoordinatorError.GroupIdNotFound);
        return null;
    }
}
