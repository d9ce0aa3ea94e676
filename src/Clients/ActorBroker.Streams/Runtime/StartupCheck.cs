using System.Text.RegularExpressions;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Rejects a topology that does not match the cluster's topics, before the instance joins its group.</summary>
internal static partial class StartupCheck
{
    /// <summary>A broker may not know yet of a topic that was just created.</summary>
    public const int MaxLookups = 5;
    private const string ChangelogSuffix = "-changelog";

    public static async Task RunAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        await CheckSourcesAsync(instance, cancellation).ConfigureAwait(false);
        if (instance.Topology.Subtopologies.Count > 0)
        {
            await SinkTopicCheck.RunAsync(instance, cancellation).ConfigureAwait(false);
            instance.UsesClassicProtocol = await instance.Settings.Protocol.IsClassicAsync(instance, cancellation).ConfigureAwait(false);
            await CheckOrphansAsync(instance, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task CheckSourcesAsync(StreamsInstance instance, CancellationToken cancellation)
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
        if (instance.Options.AllowOrphanedState)
        {
            return;
        }

        var (previous, possible) = await FindPreviousTopicsAsync(instance, cancellation).ConfigureAwait(false);
        var current = instance.Topology.Stores.Values.Where(static store => store.Logging).Select(static store => store.Changelog.Name)
            .Concat(instance.Topology.RepartitionTopics.Select(static topic => topic.Topic.Name)).Order(StringComparer.Ordinal).ToList();
        if (instance.UsesClassicProtocol && possible.Except(current).ToList() is [_, ..] unused)
        {
            var names = string.Join(", ", unused.Select(name => $"{instance.Options.ApplicationId}-{name}"));
            StreamGroupTrace.UnusedTopics(instance.Log, instance.Options.ApplicationId, names);
        }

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

    /// <summary>Returns the names without the application id: those of this application, and those that only look like it.</summary>
    private static async Task<(List<string> Certain, List<string> Possible)> FindPreviousTopicsAsync(
        StreamsInstance instance, CancellationToken cancellation)
    {
        var prefix = $"{instance.Options.ApplicationId}-";
        var (_, group) = await new StreamsProtocolSession(instance).ProbeAsync(cancellation).ConfigureAwait(false);
        var declared = group?.Topology?.Subtopologies
            ?.SelectMany(static part => part.StateChangelogTopics.Concat(part.RepartitionSourceTopics), static (_, topic) => topic.Name)
            .ToHashSet();
        var names = (await instance.Topics.Admin.ListTopicsAsync(false, cancellation).ConfigureAwait(false))
            .Where(topic => topic.Name.StartsWith(prefix, StringComparison.Ordinal)).Select(topic => topic.Name[prefix.Length..]).ToList();

        // Without a streams group, only a generated name proves that a topic is not of an application with a longer id.
        var certain = names.FindAll(name => declared?.Contains(prefix + name) ?? GeneratedName().IsMatch(name));
        return (certain, declared is null ? [.. names.Except(certain).Where(static name => InternalName().IsMatch(name))] : []);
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

    [GeneratedRegex("-(changelog|repartition)$")]
    private static partial Regex InternalName();

    [GeneratedRegex(@"\d{10}")]
    private static partial Regex Number();
}
