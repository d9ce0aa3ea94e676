using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Collects the groups that the brokers coordinate.</summary>
internal static class GroupLister
{
    public static async Task<IReadOnlyList<GroupListing>> ListAsync(
        List<(BrokerAddress Node, BrokerConnection Connection)> connections, IReadOnlyCollection<string>? states,
        IReadOnlyCollection<string>? types, CancellationToken cancellation)
    {
        var groups = new Dictionary<string, GroupListing>();
        foreach (var (_, connection) in connections)
        {
            var version = connection.Versions.Choose(ApiKey.ListGroups);
            var request = new ListGroupsRequest
            {
                StatesFilter = states is null || version < 4 ? [] : [.. states],
                TypesFilter = types is null || version < 5 ? [] : [.. types],
            };
            var response = await connection.SendAsync<ListGroupsResponse>(request, version, cancellation).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode);
            foreach (var group in response.Groups)
            {
                groups[group.GroupId] = new GroupListing(group.GroupId, group.ProtocolType, group.GroupState, group.GroupType);
            }
        }

        return [.. groups.Values.OrderBy(static group => group.GroupId, StringComparer.Ordinal)];
    }
}
