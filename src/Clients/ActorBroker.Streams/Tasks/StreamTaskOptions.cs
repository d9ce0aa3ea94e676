using System.Runtime.CompilerServices;
using ActorBroker.Client;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>The options that an application and the test driver have in common.</summary>
public abstract class StreamTaskOptions
{
    private protected const long DefaultCacheBytes = 4 << 20;

    private const int MaxTopicNameLength = 249;

    private protected StreamTaskOptions()
    {
    }

    /// <summary>Gets or sets the application id, which is the group id and the prefix of the internal topics.</summary>
    public string ApplicationId { get; set; } = "";

    /// <summary>Gets or sets where the stores hold their data. The default is memory.</summary>
    public StoreEngine Stores { get; set; } = StoreEngine.InMemory;

    /// <summary>
    /// Gets or sets the size of each task's record cache, which merges a key's updates until the next commit. With 0,
    /// every update is forwarded. The default is 4 MiB, and 0 in the test driver.
    /// </summary>
    public long CacheBytes { get; set; }

    /// <summary>Gets or sets the topic for failed records (KIP-1034). The default is null.</summary>
    public string? DeadLetterTopic { get; set; }

    /// <summary>
    /// Gets or sets the handler for failed records, which runs on the task's thread. By default, a record goes to
    /// <see cref="DeadLetterTopic"/> if that is set, and otherwise stops the instance.
    /// </summary>
    public Func<StreamError, StreamErrorAction>? OnError { get; set; }

    /// <summary>
    /// Gets or sets the time without input after which a task's stream time advances with the wall clock, so that the
    /// last windows of a quiet topic close. With the default, null, only records advance stream time.
    /// </summary>
    public TimeSpan? IdleTimeout { get; set; }

    /// <summary>
    /// Gets or sets how far a record's event time may be ahead of the wall clock. A record beyond that is a failed record,
    /// and so cannot close windows. The default, null, accepts any time.
    /// </summary>
    public TimeSpan? MaxTimestampAhead { get; set; }

    /// <summary>
    /// Gets or sets the hash that maps keys to partitions in sinks, repartition topics and queries. It must be the one that
    /// wrote the source topics. The default is Murmur2, as in Java; Confluent.Kafka's default is Crc32.
    /// </summary>
    public Partitioner Partitioner { get; set; } = Partitioner.Murmur2;

    /// <summary>Gets or sets the logger factory. The default, null, disables logging.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Returns a validated copy, which later changes do not affect.</summary>
    internal virtual StreamTaskOptions Freeze()
    {
        const string name = "1 to 249 ASCII letters, digits, periods, underscores and hyphens";
        Require(IsTopicName(ApplicationId), ApplicationId, name);
        Require(DeadLetterTopic is null || IsTopicName(DeadLetterTopic), DeadLetterTopic, name);
        Require(Stores is not null, Stores, "set");
        Require(CacheBytes >= 0, CacheBytes, "at least 0");
        Require(IdleTimeout is not { TotalMilliseconds: < 1 }, IdleTimeout, "at least 1 ms");
        Require(MaxTimestampAhead is not { Ticks: < 0 }, MaxTimestampAhead, "null or at least zero");
        Require(KeyPartitions.Hashes.Contains(Partitioner), Partitioner, "Murmur2, Crc32 or Fnv1a");
        return (StreamTaskOptions)MemberwiseClone();
    }

    internal void CheckAgainst(StreamTopology topology)
    {
        var sources = topology.Subtopologies.Concat(topology.GlobalSubtopologies).SelectMany(static part => part.SourceTopics).ToList();
        Require(!sources.Exists(topic => topic.Resolve(ApplicationId) == DeadLetterTopic), DeadLetterTopic, "different from the sources");
        var changelogs = topology.Stores.Values.Where(static store => store.Logging).Select(static store => store.Changelog);
        foreach (var topic in sources.Concat(changelogs).Where(static topic => topic.IsInternal))
        {
            Require(IsTopicName(topic.Resolve(ApplicationId)), ApplicationId, $"short enough to prefix the topic name {topic.Name}");
        }
    }

    private protected static void Require(
        bool isValid, object? value, string expected, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        if (!isValid)
        {
            throw new ArgumentException($"The option {name} is '{value}', but must be {expected}.");
        }
    }

    private static bool IsTopicName(string? name) => name is { Length: > 0 and <= MaxTopicNameLength } and not ("." or "..")
        && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-');
}
