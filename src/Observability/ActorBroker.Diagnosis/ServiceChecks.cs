using ActorBroker.Client;

namespace ActorBroker.Diagnosis;

/// <summary>Reports services that have failed or could not open their port.</summary>
internal static class ServiceChecks
{
    private const string EntryName = Model.Configs.ServiceProblemsEntry.Name;

    public static Finding Of(int nodeId, string problem) => Finding.Problem(problem, AdviceFor(nodeId));

    /// <summary>Returns whether the findings cover a node's services. A second query could report the same failure differently.</summary>
    public static bool IsReported(int nodeId, List<Finding> found) => found.Exists(finding => finding.Advice == AdviceFor(nodeId));

    /// <summary>Brokers that do not know the entry, such as Kafka's, report nothing.</summary>
    public static async Task<List<Finding>> OfBrokersAsync(
        KafkaAdmin admin, IEnumerable<BrokerAddress> brokers, CancellationToken cancellation)
    {
        List<Finding> found = [];
        foreach (var broker in brokers)
        {
            var described = await admin.DescribeConfigsAsync(
                [new(ConfigResourceType.Broker, $"{broker.NodeId}")], [EntryName], cancellation: cancellation);
            var entry = described.SelectMany(static one => one.Entries).FirstOrDefault(static one => one.Name == EntryName);
            found.AddRange(Model.Configs.ServiceProblemsEntry.Parse(entry?.Value).Select(problem => Of(broker.NodeId, problem)));
        }

        return found;
    }

    private static string AdviceFor(int nodeId) => $"Check the log of node {nodeId} for the cause. The broker is not affected";
}
