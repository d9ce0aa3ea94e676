using ActorBroker.Client;
using RemoteStoreEntries = ActorBroker.Model.Configs.RemoteStoreEntries;
using ServiceProblemsEntry = ActorBroker.Model.Configs.ServiceProblemsEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Reports remote stores that are down, damaged or set inconsistently. Kafka's brokers report nothing.</summary>
internal static class TieringHealth
{
    public static async Task<List<Finding>> RunAsync(KafkaAdmin admin, IEnumerable<BrokerAddress> brokers, CancellationToken cancellation)
    {
        List<(int Node, string Name, string Value)> entries = [];
        foreach (var node in brokers.Select(static broker => broker.NodeId).Order())
        {
            var described = await admin.DescribeConfigsAsync(
                [new(ConfigResourceType.Broker, $"{node}")], [RemoteStoreEntries.Store, RemoteStoreEntries.Problems],
                cancellation: cancellation).ConfigureAwait(false);
            entries.AddRange(described.SelectMany(static one => one.Entries).Select(entry => (node, entry.Name, entry.Value ?? "")));
        }

        List<Finding> found =
        [
            .. from entry in entries
               where entry.Name == RemoteStoreEntries.Problems
               from problem in ServiceProblemsEntry.Parse(entry.Value)
               group entry.Node by problem into nodes
               select Finding.Problem(
                   $"Tiered storage on {Describe(nodes)}: {nodes.Key.TrimEnd('.')}",
                   "Check the store and the tiering settings. Producing continues, but old records may be unreadable and disks may fill"),
        ];
        var stores = entries.Where(static entry => entry.Name == RemoteStoreEntries.Store)
            .GroupBy(static entry => entry.Value.TrimEnd('/'), static entry => entry.Node)
            .Select(static nodes => $"{(nodes.Key == "" ? "none" : nodes.Key)} on {Describe(nodes)}").ToList();
        if (stores.Count > 1)
        {
            found.Add(Finding.Warning(
                $"The brokers have different remote stores: {string.Join("; ", stores)}", "Set the same tiering.store on every node"));
        }

        return found;
    }

    private static string Describe(IEnumerable<int> nodes) => (nodes.Count() == 1 ? "node " : "nodes ") + string.Join(", ", nodes);
}
