namespace ActorBroker.Coordination.Groups;

/// <summary>Consumer groups, as coordinators keep them.</summary>
/// <param name="kinds">The types of groups beside the classic one.</param>
public sealed class GroupKind(GroupSettings settings, IReadOnlyList<ModernGroupKind>? kinds = null) : CoordinatorKind<GroupRecord, GroupReply>
{
    public override GroupCore Create(string id) => new(id, settings, kinds);

    public override CoordinatorError Check(string id, CoordinatorEvent.Request request) =>
        id.Length > 0 || AbsentGroup.MayBeNameless((GroupRequest)request) ? CoordinatorError.None : CoordinatorError.InvalidGroupId;

    public override GroupReply Refuse(CoordinatorEvent.Request request, CoordinatorError error) => GroupReply.Refuse((GroupRequest)request, error);

    public override GroupReply? ReplyWhenAbsent(CoordinatorEvent.Request request) => AbsentGroup.ReplyTo((GroupRequest)request);

    public override GroupReply ReplyWhileLoading(CoordinatorEvent.Request request) => AbsentGroup.ReplyWhileLoading((GroupRequest)request);
}
