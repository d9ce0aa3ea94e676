using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ListGroups, versions 0 to 5: the groups that this node coordinates; filters of states from 4 (KIP-518) and of types from 5 (KIP-848), not
/// minding case. Errors: COORDINATOR_LOAD_IN_PROGRESS while some may be missing.
/// </summary>
public sealed class ListGroupsHandler(GroupCoordinators groups)
    : ApiHandler<ListGroupsRequest>(ListGroupsRequest.MinVersion, ListGroupsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Cluster),
        Checks(AclOperation.Describe, ResourceType.Group),
    ];

    protected override void Handle(RequestContext context, ListGroupsRequest request)
    {
        var response = new ListGroupsResponse();
        var wasLoading = groups.Directory.IsLoading;
        var showsAll = context.Allows(AclOperation.Describe, Resource.Cluster);
        response.Groups = [.. groups.Directory.All<GroupOverview>()
            .Where(group => Passes(request.TypesFilter, group.Type.ToString()) && Passes(request.StatesFilter, group.State.ToString()))
            .Where(group => showsAll || context.Allows(AclOperation.Describe, Resource.Group(group.GroupId)))
            .OrderBy(group => group.GroupId, StringComparer.Ordinal)
            .Select(group => new ListGroupsResponse.ListedGroup
            {
                GroupId = group.GroupId,
                ProtocolType = group.ProtocolType,
                GroupState = group.State.ToString(),
                GroupType = group.Type.ToString().ToLowerInvariant(),
            })];
        if (wasLoading || groups.Directory.IsLoading)
        {
            response.ErrorCode = ErrorCode.CoordinatorLoadInProgress;
        }

        context.Complete(response);
    }

    private static bool Passes(List<string> filter, string value) => filter.Count == 0 || filter.Contains(value, StringComparer.OrdinalIgnoreCase);
}
