using ActorBroker.Client;
using ActorBroker.Model.Figures;
using LimitEntries = ActorBroker.Model.Configs.LimitEntries;

namespace ActorBroker.Diagnosis;

/// <summary>Reads what users use of their quotas, and reports those that are close to a limit.</summary>
internal static class LimitChecks
{
    private const double WarningShare = 0.9;

    /// <summary>Returns each quota's usage on the node where it is highest. Kafka and earlier releases report none.</summary>
    /// <exception cref="KafkaException">A broker is unavailable, or the permission is denied.</exception>
    public static async Task<List<(int Node, QuotaFigures Usage)>> ReadAsync(
        KafkaAdmin admin, IEnumerable<BrokerAddress> brokers, CancellationToken cancellation)
    {
        List<(int Node, QuotaFigures Usage)> all = [];
        foreach (var node in brokers.Select(static broker => broker.NodeId).Order())
        {
            var described = (await admin.DescribeConfigsAsync(
                [new(ConfigResourceType.Broker, $"{node}")], [LimitEntries.Usage], cancellation: cancellation))[0];
            KafkaException.ThrowIf(described.Error, described.Message);
            var entry = described.Entries.FirstOrDefault(static one => one.Name == LimitEntries.Usage);
            all.AddRange(LimitEntries.ParseUsage(entry?.Value).Select(usage => (node, usage)));
        }

        return SelectHighest(all);
    }

    public static IEnumerable<Finding> Of(IEnumerable<SelfReport> reports) =>
        from one in SelectHighest(reports.SelectMany(static report => report.QuotaUsage, static (report, usage) => (report.Node, usage)))
        let usage = one.Usage
        where usage.Quota.StartsWith("max_", StringComparison.Ordinal) && usage.Used >= WarningShare * usage.Limit
        select Finding.Warning(
            $"user {usage.User} uses {(long)usage.Used} of its {usage.Quota} of {(long)usage.Limit}",
            "Have the user free some, or raise the limit with actorbroker quotas set");

    private static List<(int Node, QuotaFigures Usage)> SelectHighest(IEnumerable<(int Node, QuotaFigures Usage)> all) =>
    [
        .. from one in all
           group one by (one.Usage.User, one.Usage.ClientId, one.Usage.Quota) into same
           orderby same.Key
           select same.MaxBy(static one => one.Usage.Used),
    ];
}
