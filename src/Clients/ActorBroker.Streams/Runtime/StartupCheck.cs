using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>Rejects a topology that does not match the cluster's topics, before the instance joins its group.</summary>
internal static partial class StartupCheck
{
    /// <summary>A broker may not know yet of a topic that was just created.</summary>
    private const int MaxLookups = 5;
    private const string ChangelogSuffix = "-changelog";

    public static async Task CheckSourcesAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        var (topology, topics) = (instance.Topology, instance.Topics);
        var sources = ExternalNames(topology.Subtopologies.Concat(topology.GlobalSubtopologies)
            .SelectMany(static part => part.SourceTopics));
        for (var attempt = 1; ; attempt++)
        {
            var snapshot = await topics.Cluster.RetryAsync(topics.Cluster.RefreshAsync, cancellation).ConfigureAwait(false);
            if (sources.FindAll(topic => topics.PartitionCountOf(topic) == 0) is not [_, ..] missing)
            {
                break;
            }

            if (attempt == MaxLookups)
            {
                throw missing.Select(snapshot.FatalErrorOf).OfType<Exception>().FirstOrDefault()
                    ?? new StreamsException($"These source topics do not exist: {string.Join(", ", missing)}. Create them first.");
            }

            await Task.Delay(instance.Settings.Common.RetryPause(attempt), cancellation).ConfigureAwait(false);
        }

        foreach (var group in topology.Subtopologies.SelectMany(static part => part.CopartitionGroups).Select(ExternalNames))
        {
            if (group.DistinctBy(topics.PartitionCountOf).Count() > 1)
            {
                var counts = string.Join(", ", group.Select(topic => $"{topic} has {topics.PartitionCountOf(topic)}"));
                throw new StreamsException($"Joined topics must have equal partition counts, but {counts}. Repartition one side.");
            }
        }
    }

    /// <summary>Throws if the previous topology has internal topics that still exist and that this topology does not use.</summary>
    public static async Task CheckOrphansAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        if (instance.Options.AllowOrphanedState || instance.Topology.Subtopologies.Count == 0)
        {
            return;
        }

        var previous = await FindPreviousTopicsAsync(instance, cancellation).ConfigureAwait(false);
        var current = instance.Topology.Stores.Values.Where(static store => store.Logging).Select(static store => store.Changelog.Name)
            .Concat(instance.Topology.RepartitionTopics.Select(static topic => topic.Topic.Name)).Order(StringComparer.Ordinal).ToList();
        var added = current.Except(previous).ToList();
        var advice = previous.Except(current).Order(StringComparer.Ordinal)
            .Select(orphan => $"{instance.Options.ApplicationId}-{orphan}: {Advise(orphan, added)}.").ToList();
        if (advice.Count > 0)
        {
            throw new StreamsException(
                $"The topology has changed, and would orphan the data in these topics:\n  {string.Join("\n  ", advice)}\n"
                + "To continue without that data, set AllowOrphanedState, delete the topics, or reset the application.");
        }
    }

    private static List<string> ExternalNames(IEnumerable<TopologyTopic> topics) =>
        [.. topics.Where(static topic => !topic.IsInternal).Select(static topic => topic.Name)];

    /// <summary>Returns the names without the application id.</summary>
    private static async Task<List<string>> FindPreviousTopicsAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        var session = new StreamGroupSession(instance);
        var prefix = $"{instance.Options.ApplicationId}-";
        try
        {
            var group = await session.RetryAsync(session.DescribeAsync, cancellation).ConfigureAwait(false);
            var declared = group?.Topology?.Subtopologies
                ?.SelectMany(static part => part.StateChangelogTopics.Concat(part.RepartitionSourceTopics), static (_, topic) => topic.Name)
                .ToHashSet();

            // Without a streams group, only a generated name proves that a topic is not of an application with a longer id.
            return
            [
                .. from topic in await instance.Topics.Admin.ListTopicsAsync(false, cancellation).ConfigureAwait(false)
                   where topic.Name.StartsWith(prefix, StringComparison.Ordinal)
                   let name = topic.Name[prefix.Length..]
                   where declared?.Contains(topic.Name) ?? GeneratedName().IsMatch(name)
                   select name,
            ];
        }
        catch (KafkaException error) when (error.Error == ErrorCode.UnsupportedVersion)
        {
            throw new StreamsException(
                "The cluster does not support streams groups (KIP-1071). Enable the feature streams.version.", error);
        }
    }

    /// <summary>Pairs an orphan with the first new topic whose name differs only in its number, and removes that from the list.</summary>
    private static string Advise(string orphan, List<string> added)
    {
        var kind = orphan.EndsWith(ChangelogSuffix, StringComparison.Ordinal) ? "store" : "repartition";
        if (added.Find(name => Number().Replace(name, "") == Number().Replace(orphan, "")) is not { } successor)
        {
            return $"pin the name \"{Stem(orphan)}\" on the {kind} that replaces it";
        }

        added.Remove(successor);
        return $"pin the name \"{Stem(orphan)}\" on the {kind} that is now named \"{Stem(successor)}\"";

        static string Stem(string topic) => topic[..Math.Max(0, topic.LastIndexOf('-'))];
    }

    [GeneratedRegex(@"^(KSTREAM|KTABLE|COGROUPKSTREAM)-.*\d{10}.*-(changelog|repartition|topic)$")]
    private static partial Regex GeneratedName();

    [GeneratedRegex(@"\d{10}")]
    private static partial Regex Number();
}
