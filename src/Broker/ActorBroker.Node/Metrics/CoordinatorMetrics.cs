using System.Diagnostics.Metrics;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model.Metrics;
using ActorBroker.Server;

namespace ActorBroker.Node.Metrics;

/// <summary>What waits in a node that serves clients, and what it coordinates.</summary>
internal static class CoordinatorMetrics
{
    public const string MeterName = "ActorBroker.Coordinators";

    public static void Declare(NodeMeters meters, Broker broker, GroupCoordinators groups, TransactionCoordinators transactions)
    {
        var meter = meters.Create(MeterName);
        meter.CreateObservableGauge(
            "kafka.server.delayedoperationpurgatory.numdelayedoperations",
            () => new Measurement<long>[]
            {
                new(broker.Purgatory.Count, new KeyValuePair<string, object?>("delayedOperation", "Fetch")),
                new(Math.Max(0, broker.WaitingAppends.Total), new KeyValuePair<string, object?>("delayedOperation", "Produce")),
            },
            description: "Delayed operations, by delayedOperation: fetches waiting for records, "
            + "and appends waiting for replicas or the disk");
        DeclareGroups(meter, groups.Directory.Count<GroupOverview>);
        meter.CreateObservableGauge(
            "actorbroker.transactions",
            () => transactions.Directory.Count<TransactionOverview>()
                .Select(static one => new Measurement<int>(one.Count, new KeyValuePair<string, object?>("state", $"{one.Category.State}"))),
            "{transaction}", "Transactional ids that the node coordinates, by the state of their last transaction");
    }

    private static void DeclareGroups(Meter meter, Func<IEnumerable<(GroupOverview Category, int Count)>> groups)
    {
        Classic("kafka.coordinator.group.groupmetadatamanager.numgroups", static _ => true, "Classic groups that the node coordinates");
        Classic("kafka.coordinator.group.groupmetadatamanager.numgroupspreparingrebalance",
            static state => state == GroupState.PreparingRebalance, "Classic groups waiting for members to join");
        Classic("kafka.coordinator.group.groupmetadatamanager.numgroupscompletingrebalance",
            static state => state == GroupState.CompletingRebalance, "Classic groups waiting for the group leader's assignment");
        Classic("kafka.coordinator.group.groupmetadatamanager.numgroupsstable", static state => state == GroupState.Stable,
            "Stable classic groups");
        Classic("kafka.coordinator.group.groupmetadatamanager.numgroupsempty", static state => state == GroupState.Empty,
            "Empty classic groups");
        meter.CreateObservableGauge(
            "kafka.server.group_coordinator_metrics.group_count",
            () => groups().Select(static one => new Measurement<int>(
                one.Count, new("protocol", GroupTypeNames.Of(one.Category.Type)),
                new("state", $"{one.Category.State}".ToLowerInvariant()))),
            description: "Groups that the node coordinates, by protocol and state");

        void Classic(string name, Func<GroupState, bool> wanted, string description) =>
            meter.CreateObservableGauge(
                name, () => groups().Sum(one => one.Category.Type == GroupType.Classic && wanted(one.Category.State) ? one.Count : 0),
                description: description);
    }
}
