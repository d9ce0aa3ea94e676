using System.Collections.Immutable;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>
/// Finds out how many partitions the application's own topics need and how many tasks there are, from the topics that the cluster has (KIP-1071). What is wrong is told in Kafka's words, since people look for them.
/// </summary>
internal sealed class TopologySetup
{
    /// <summary>Parts may read the same topics, so that a short topology could have any number of tasks.</summary>
    private const int MaxTasks = 100_000;

    private readonly StreamsTopology topology;
    private readonly Func<string, int?> partitionCountOf;

    /// <summary>Partitions of the application's own topics, by name.</summary>
    private readonly Dictionary<string, int> decided = [];
    private readonly SortedDictionary<string, int> taskCounts = new(StringComparer.Ordinal);

    private TopologySetup(StreamsTopology topology, Func<string, int?> partitionCountOf)
    {
        this.topology = topology;
        this.partitionCountOf = partitionCountOf;
    }

    private IEnumerable<StreamsTopic> RepartitionTopics => topology.Subtopologies.SelectMany(static part => part.RepartitionSources);

    /// <param name="partitionCountOf">Returns null for a topic that does not exist.</param>
    public static ConfiguredTopology Of(StreamsTopology topology, Func<string, int?> partitionCountOf)
    {
        var setup = new TopologySetup(topology, partitionCountOf);
        return setup.CheckShape() ?? setup.CheckSources() ?? setup.DecideRepartitionTopics() ?? setup.DecideCopartitioned() ?? setup.CountTasks() ?? setup.CompareTopics();
    }

    private static ConfiguredTopology Fault(string message) => new() { Fault = message };

    private static ConfiguredTopology Misfit(string detail) => new() { Problem = new StreamsStatus(StreamsStatusCode.IncorrectlyPartitionedTopics, detail) };

    private static ConfiguredTopology UnequalTopics(IEnumerable<KeyValuePair<string, int>> counts) =>
        Misfit($"Following topics do not have the same number of partitions: [{{{string.Join(", ", counts.OrderBy(static count => count.Key, StringComparer.Ordinal).Select(static count => $"{count.Key}={count.Value}"))}}}]");

    /// <summary>The first three, and how many more there are.</summary>
    private static string Summary(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(3)) + (names.Count > 3 ? $" and {names.Count - 3} additional topics" : "");

    private ConfiguredTopology? CheckShape()
    {
        if (topology.Epoch < 0)
        {
            return Fault("Topology epoch must be non-negative.");
        }

        if (topology.Subtopologies.GroupBy(static part => part.Id).FirstOrDefault(static same => same.Count() > 1) is { } twofold)
        {
            return Fault($"Subtopology {twofold.Key} appears more than once.");
        }

        var stray = topology.Subtopologies.FirstOrDefault(static part => part.CopartitionGroups.Any(group =>
            group.SourceTopics.Any(place => place < 0 || place >= part.SourceTopics.Count) || group.RepartitionSources.Any(place => place < 0 || place >= part.RepartitionSources.Count)));
        return stray is null ? null : Fault($"A copartition group of subtopology {stray.Id} names a source that the subtopology does not have.");
    }

    private ConfiguredTopology? CheckSources()
    {
        string[] missing = [.. topology.Subtopologies.SelectMany(static part => part.SourceTopics)
            .Where(name => partitionCountOf(name) is null).Distinct().Order(StringComparer.Ordinal)];
        return missing.Length == 0 ? null : new() { Problem = new StreamsStatus(StreamsStatusCode.MissingSourceTopics, $"Source topics {Summary(missing)} are missing.") };
    }

    /// <summary>
    /// A topic without a count of its own gets the largest one of what its writer reads, as far as that is known when the writer has its turn. As in Kafka the parts have theirs one after the other, round after
    /// round; only those are looked at again that read something new, since a topology may have many.
    /// </summary>
    private ConfiguredTopology? DecideRepartitionTopics()
    {
        foreach (var topic in RepartitionTopics.Where(static topic => topic.Partitions != 0))
        {
            decided[topic.Name] = topic.Partitions;
        }

        var parts = topology.Subtopologies;
        var readers = parts.Index().SelectMany(static part => part.Item.RepartitionSources.Select(source => (source.Name, part.Index))).ToLookup(static read => read.Name, static read => read.Index);
        var isDecided = new bool[parts.Count];
        var turns = new PriorityQueue<int, (int Round, int Part)>(parts.Index().Select(static part => (part.Index, (0, part.Index))));
        while (turns.TryDequeue(out var part, out var turn))
        {
            if (isDecided[part] || LargestSourceOf(parts[part]) is not (> 0 and var count))
            {
                continue;
            }

            isDecided[part] = true;
            foreach (var reader in parts[part].RepartitionSinks.Where(sink => decided.TryAdd(sink, count)).SelectMany(sink => readers[sink]))
            {
                turns.Enqueue(reader, (reader > part ? turn.Round : turn.Round + 1, reader));
            }
        }

        return !parts.SelectMany(static part => part.RepartitionSinks).All(decided.ContainsKey)
                ? Fault("Failed to compute number of partitions for all repartition topics. There may be loops in the topology that cannot be resolved.")
            : !RepartitionTopics.All(topic => decided.ContainsKey(topic.Name))
                ? Fault("Failed to compute number of partitions for all repartition topics, because a repartition source topic is never used as a sink topic.")
            : null;
    }

    private int LargestSourceOf(Subtopology part) =>
        part.RepartitionSources.Select(source => decided.GetValueOrDefault(source.Name)).Concat(part.SourceTopics.Select(source => PartitionsOf(source) ?? 0)).DefaultIfEmpty().Max();

    private ConfiguredTopology? DecideCopartitioned() =>
        topology.Subtopologies.SelectMany(static part => part.CopartitionGroups.Select(group => (Part: part, Group: group)))
            .Select(copartitioned => Decide(copartitioned.Part, copartitioned.Group)).FirstOrDefault(static problem => problem is not null);

    /// <summary>Topics from outside say how many partitions all have; without any, the application's own ones do.</summary>
    private ConfiguredTopology? Decide(Subtopology part, CopartitionGroup group)
    {
        var outer = group.SourceTopics.Select(place => part.SourceTopics[place]).Distinct().ToDictionary(static name => name, name => PartitionsOf(name) ?? 0);
        var own = group.RepartitionSources.Select(place => part.RepartitionSources[place]).DistinctBy(static topic => topic.Name).ToDictionary(static topic => topic.Name, topic => PartitionsOf(topic.Name) ?? 0);
        if (outer.Values.Distinct().Count() > 1)
        {
            return UnequalTopics(outer);
        }

        HashSet<string> settled = [.. RepartitionTopics.Where(static topic => topic.Partitions != 0).Select(static topic => topic.Name).Where(own.ContainsKey)];
        if (outer.Count == 0 && settled.Select(name => own[name]).Distinct().Count() > 1)
        {
            return UnequalTopics(own);
        }

        var count = outer.Values.Concat(settled.Select(name => own[name])).Concat(own.Values.DefaultIfEmpty().OrderDescending()).First();
        foreach (var (name, partitions) in own)
        {
            if (partitions != count && settled.Contains(name))
            {
                return Misfit($"Number of partitions [{partitions}] of repartition topic [{name}] doesn't match number of partitions [{count}] of the source topic.");
            }

            decided[name] = count;
        }

        return null;
    }

    /// <summary>A part has a task for each partition of its largest source, and each of them its partition in the topics of the part's state.</summary>
    private ConfiguredTopology? CountTasks()
    {
        foreach (var part in topology.Subtopologies)
        {
            if (!part.Sources.Any())
            {
                return Fault($"No source topics found for subtopology {part.Id}");
            }

            var count = part.Sources.Max(source => PartitionsOf(source) ?? 0);
            taskCounts[part.Id] = count;
            foreach (var changelog in part.ChangelogTopics)
            {
                decided[changelog.Name] = count;
            }
        }

        var tasks = taskCounts.Values.Sum(static count => (long)count);
        return tasks <= MaxTasks ? null : Fault($"The topology has {tasks} tasks, more than {MaxTasks}.");
    }

    private ConfiguredTopology CompareTopics()
    {
        List<StreamsTopic> missing = [];
        foreach (var topic in RepartitionTopics.Concat(topology.Subtopologies.SelectMany(static part => part.ChangelogTopics)).DistinctBy(static topic => topic.Name).OrderBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            var expected = decided[topic.Name];
            if (partitionCountOf(topic.Name) is not { } found)
            {
                missing.Add(topic with { Partitions = expected });
            }
            else if (found != expected)
            {
                return Misfit($"Existing topic {topic.Name} has different number of partitions: expected {expected}, found {found}");
            }
        }

        return new ConfiguredTopology
        {
            Problem = missing.Count == 0 ? null
                : new StreamsStatus(StreamsStatusCode.MissingInternalTopics, $"Internal topics are missing: {Summary([.. missing.Select(static topic => topic.Name)])}"),
            TaskCounts = taskCounts.ToImmutableSortedDictionary(StringComparer.Ordinal),
            PartitionCounts = decided.ToImmutableDictionary(),
            MissingTopics = [.. missing],
        };
    }

    private int? PartitionsOf(string name) => partitionCountOf(name) ?? (decided.TryGetValue(name, out var count) ? count : null);
}
