using ActorBroker.Cli.Options;
using ActorBroker.Model;

namespace ActorBroker.Cli.Reassignments;

/// <summary>Where the replicas of a partition are, or are to be.</summary>
/// <param name="Brokers">The preferred leader first.</param>
/// <param name="Directories">The log directory on each of them; null where any will do.</param>
internal sealed record Placement(IReadOnlyList<int> Brokers, IReadOnlyList<string?> Directories)
{
    /// <summary>How Kafka's files write that any directory will do.</summary>
    private const string AnyDirectory = "any";

    public Placement(IReadOnlyList<int> brokers)
        : this(brokers, [.. brokers.Select(static _ => (string?)null)])
    {
    }

    /// <summary>Reads what a file of kafka-reassign-partitions says of a partition.</summary>
    public static Placement Read(JsonInput partition)
    {
        int[] brokers = [.. partition["replicas"].Items().Select(static broker => broker.Int32())];
        string?[] directories = partition.Optional("log_dirs") is { } given
            ? [.. given.Items().Select(static one => one.TextOrNull() is var path && path == AnyDirectory ? null : path)]
            : new string?[brokers.Length];
        return brokers.Length > 0 && brokers.Distinct().Count() == brokers.Length && directories.Length == brokers.Length
            ? new Placement(brokers, directories)
            : throw partition.Error(
                "\"replicas\" must list one or more distinct brokers, and \"log_dirs\", if present, must have the same length.");
    }

    /// <summary>In the form that <see cref="Read"/> takes.</summary>
    public static object ToJson(IEnumerable<KeyValuePair<TopicPartition, Placement>> placements) => new
    {
        version = 1,
        partitions = placements.OrderBy(static one => one.Key.Topic, StringComparer.Ordinal).ThenBy(static one => one.Key.Partition).Select(static one => new
        {
            topic = one.Key.Topic, partition = one.Key.Partition, replicas = one.Value.Brokers, log_dirs = one.Value.Directories.Select(static path => path ?? AnyDirectory),
        }),
    };
}
