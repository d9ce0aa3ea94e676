using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.ClusterLinks;
using ActorBroker.WebConsole.Devices;
using ActorBroker.WebConsole.Flow;
using ActorBroker.WebConsole.Groups;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages;
using ActorBroker.WebConsole.Security;
using ActorBroker.WebConsole.Reassignments;
using ActorBroker.WebConsole.Rebalancing;
using ActorBroker.WebConsole.Sessions;
using ActorBroker.WebConsole.Subjects;
using ActorBroker.WebConsole.Topics;
using ActorBroker.WebConsole.Transactions;
using ActorBroker.WebConsole.Transfer;

namespace ActorBroker.WebConsole.Hosting;

/// <summary>All endpoints.</summary>
internal static class ApiRoutes
{
    public static RouteTable Create()
    {
        var routes = new RouteTable();
        var registries = new RecordRegistries();
        SessionEndpoints.Map(routes);
        OverviewEndpoints.Map(routes);
        InventoryEndpoints.Map(routes);
        FlowEndpoints.Map(routes);
        HistoryEndpoints.Map(routes);
        NodeEndpoints.Map(routes);
        ClientEndpoints.Map(routes);
        UsageEndpoints.Map(routes);
        TopicEndpoints.Map(routes);
        DeletedTopicEndpoints.Map(routes);
        ConfigEndpoints.Map(routes);
        MessageEndpoints.Map(routes, registries);
        TransferEndpoints.Map(routes, registries);
        SubjectOverview.Map(routes);
        GroupEndpoints.Map(routes);
        ShareGroupEndpoints.Map(routes);
        TransactionEndpoints.Map(routes);
        MqttClientEndpoints.Map(routes);
        new RetainedEndpoints(registries).Map(routes);
        ReassignmentEndpoints.Map(routes);
        new BalancingEndpoints().Map(routes);
        ClusterLinkEndpoints.Map(routes);
        SecurityEndpoints.Map(routes);
        UserEndpoints.Map(routes);
        AclEndpoints.Map(routes);
        QuotaEndpoints.Map(routes);
        TokenEndpoints.Map(routes);
        AuditEndpoints.Map(routes);
        return routes;
    }
}
