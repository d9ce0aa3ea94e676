using ActorBroker.Client;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Diagnosis;

/// <summary>Checks cluster links for stopped partitions, failing fetches, lag, pauses, and unfinished switches and restores.</summary>
internal static class ClusterLinkHealth
{
    private const int MaxLagSeconds = 60;

    /// <summary>Returns no findings for a cluster without links, such as Apache Kafka.</summary>
    public static async Task<IEnumerable<Finding>> RunAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        if (!await admin.Links.IsSupportedAsync(cancellation))
        {
            return [];
        }

        var found = (await admin.Links.DescribeAsync(null, cancellation)).SelectMany(Of);
        return await admin.Links.ListRestoringAsync(cancellation) is [var first, ..] topics
            ? found.Append(Finding.Problem(
                $"a restore has not finished {topics.Count} topic(s), including {first}. They reject producers, and services that "
                + "store their state in them are dormant",
                "Wait for actorbroker restore. If it was interrupted, run it again, or run actorbroker restore --abandon"))
            : found;
    }

    public static IEnumerable<Finding> Of(ClusterLinkDescription link) =>
        Check(link).Select(finding => finding with { Subject = new(InventoryObject.Link, link.Name) });

    private static IEnumerable<Finding> Check(ClusterLinkDescription link)
    {
        var details = $"Run actorbroker links describe {link.Name} for details";
        var topics = link.Topics.Where(static topic => topic.State != MirrorStateNames.Writable).ToList();
        var partitions = topics.SelectMany(
            static topic => topic.Partitions,
            static (topic, status) => (Name: $"{topic.Name}-{status.Partition}", topic.State, Status: status)).ToList();
        var byReason = partitions.GroupBy(static one => one.Status.StopReason);
        foreach (var stopped in byReason.Where(static same => same.Key is not null))
        {
            var (name, _, status) = stopped.First();
            yield return Finding.Problem(
                $"link {link.Name} has stopped {stopped.Count()} partition(s) ({stopped.Key}), including {name}: {Clause(status.Error)}",
                status.Remedy is { } remedy ? $"Run {remedy} to resolve it" : details);
        }

        var running = partitions.FindAll(one => !link.Paused && one.State != MirrorStateNames.Paused && one.Status.StopReason is null);
        if (running.FindAll(static one => one.Status.Error is not null) is [var failed, ..] failing)
        {
            yield return Finding.Problem(
                $"link {link.Name} cannot mirror {failing.Count} partition(s), including {failed.Name}: {Clause(failed.Status.Error)}",
                $"Check the source at {link.Source}, the network and the link's credentials. The link retries automatically");
        }

        if (running.FindAll(static one => one.Status is { Error: null, LagSeconds: > MaxLagSeconds }) is [_, ..] lagging)
        {
            var (name, _, status) = lagging.MaxBy(static one => one.Status.LagSeconds);
            yield return Finding.Warning(
                $"link {link.Name} lags in {lagging.Count} partition(s); {name} is {status.LagRecords} record(s) and "
                + $"{status.LagSeconds:F0} s behind",
                "It may still be catching up. If the lag persists, check the link's bandwidth limit, the source's quotas and the network");
        }

        foreach (var same in topics.GroupBy(topic => link.Paused ? MirrorStateNames.Paused : topic.State))
        {
            var what = $"{same.Count()} topic(s) of link {link.Name} are {same.Key}, including {same.First().Name}";
            if (same.Key == MirrorStateNames.Paused)
            {
                yield return Finding.Warning(what, $"Run actorbroker links resume {link.Name} before the source deletes records");
            }
            else if (same.Key != MirrorStateNames.Mirroring)
            {
                yield return Finding.Warning(what, "A switch is incomplete. Repeat its command to see what it is waiting for");
            }
        }

        foreach (var warning in link.Warnings)
        {
            yield return Finding.Warning($"link {link.Name}: {Clause(warning)}", details);
        }
    }

    private static string? Clause(string? sentence) => sentence?.TrimEnd('.');
}
