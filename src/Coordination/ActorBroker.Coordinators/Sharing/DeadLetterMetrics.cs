using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Counts this node's dead-letter writes by group, while the group has a dead-letter topic. Thread-safe.</summary>
internal sealed class DeadLetterMetrics(ClusterState cluster)
{
    private readonly ConcurrentDictionary<string, Totals> groups = new();

    public void Count(string groupId, int records, bool hasFailed)
    {
        if (!groups.ContainsKey(groupId))
        {
            RemoveUnconfiguredGroups();
        }

        var failures = hasFailed ? 1 : 0;
        groups.AddOrUpdate(
            groupId, new Totals(records, 1, failures), (_, sum) => new(sum.Records + records, sum.Writes + 1, sum.Failures + failures));
    }

    public void Declare(Meter meter)
    {
        Counter("recordcount", static sum => sum.Records, "Dead letters written, by group");
        Counter("totalproducerequests", static sum => sum.Writes, "Attempts to write a batch of dead letters, by group");
        Counter("failedproducerequests", static sum => sum.Failures, "Failed attempts to write a batch of dead letters, by group");

        void Counter(string name, Func<Totals, long> read, string description) => meter.CreateObservableCounter(
            $"kafka.server.sharegroupmetrics.deadletterqueue{name}", () => Observe(read), description: description);
    }

    private IEnumerable<Measurement<long>> Observe(Func<Totals, long> read)
    {
        RemoveUnconfiguredGroups();
        return groups.Select(group => new Measurement<long>(read(group.Value), new KeyValuePair<string, object?>("group", group.Key)));
    }

    private void RemoveUnconfiguredGroups()
    {
        foreach (var (groupId, _) in groups)
        {
            if (!cluster.Image.ConfigOf(new ConfigResource(ConfigResourceType.Group, groupId)).ContainsKey(GroupConfigs.DeadLetterTopic))
            {
                groups.TryRemove(groupId, out _);
            }
        }
    }

    private sealed record Totals(long Records, long Writes, long Failures);
}
