using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Where to start in a partition without a committed offset, or when that offset is gone.</summary>
public enum AutoOffsetReset
{
    /// <summary>With records that come from now on.</summary>
    Latest,

    /// <summary>With the first record that is there.</summary>
    Earliest,

    /// <summary>Consuming fails.</summary>
    None,
}

/// <summary>How the group's leader shares out the partitions.</summary>
public enum PartitionAssignor
{
    /// <summary>Neighbouring partitions of each topic.</summary>
    Range,

    /// <summary>One partition after the other in turn.</summary>
    RoundRobin,

    /// <summary>As even as possible with as few moves as possible, and without stopping partitions that stay (KIP-429).</summary>
    CooperativeSticky,
}

/// <summary>Settings of a consumer; names and defaults follow Kafka's.</summary>
public sealed class ConsumerOptions : ReadingOptions
{
    /// <summary>Typed options; <see cref="FromProperties"/> takes names.</summary>
    public ConsumerOptions()
    {
    }

    [SetsRequiredMembers]
    private ConsumerOptions(PropertyValues values)
        : base(values)
    {
        GroupId = values.Text("group.id");
        GroupInstanceId = values.Text("group.instance.id");
        GroupProtocol = values.OneOf("group.protocol", GroupProtocol, ("classic", GroupProtocol.Classic), ("consumer", GroupProtocol.Consumer));
        GroupRemoteAssignor = values.Text("group.remote.assignor");
        AutoOffsetReset = values.OneOf(
            "auto.offset.reset", AutoOffsetReset, ("latest", AutoOffsetReset.Latest), ("earliest", AutoOffsetReset.Earliest), ("none", AutoOffsetReset.None), ("error", AutoOffsetReset.None),
            ("largest", AutoOffsetReset.Latest), ("end", AutoOffsetReset.Latest), ("smallest", AutoOffsetReset.Earliest), ("beginning", AutoOffsetReset.Earliest));
        EnableAutoCommit = values.Flag("enable.auto.commit", EnableAutoCommit);
        AutoCommitIntervalMs = values.Number("auto.commit.interval.ms", AutoCommitIntervalMs);
        SessionTimeoutMs = values.Number("session.timeout.ms", SessionTimeoutMs);
        HeartbeatIntervalMs = values.Number("heartbeat.interval.ms", HeartbeatIntervalMs);
        Assignors = AssignorsOf(values) ?? Assignors;
        MaxPartitionFetchBytes = values.Number("max.partition.fetch.bytes", MaxPartitionFetchBytes);
        QueuedMaxBytes = 1024 * values.LongNumber("queued.max.messages.kbytes", QueuedMaxBytes / 1024, long.MaxValue / 1024);
        ReadCommitted = values.OneOf("isolation.level", ReadCommitted, ("read_uncommitted", false), ("read_committed", true));
    }

    /// <summary>Needed to subscribe and to commit.</summary>
    public string? GroupId { get; init; }

    /// <summary>A static member keeps its partitions through a restart within the session timeout (KIP-345).</summary>
    public string? GroupInstanceId { get; init; }

    /// <summary>Who shares out the partitions.</summary>
    public GroupProtocol GroupProtocol { get; init; } = GroupProtocol.Classic;

    /// <summary>With <see cref="GroupProtocol.Consumer"/>: how the coordinator shares out, as <c>uniform</c> or <c>range</c>; null leaves it to the broker (<c>group.remote.assignor</c>).</summary>
    public string? GroupRemoteAssignor { get; init; }

    /// <summary>Where to start in a partition without a committed offset.</summary>
    public AutoOffsetReset AutoOffsetReset { get; init; } = AutoOffsetReset.Latest;

    /// <summary>Whether positions are committed now and then. A record counts once the next one is asked for.</summary>
    public bool EnableAutoCommit { get; init; } = true;

    /// <summary>How often, with <see cref="EnableAutoCommit"/>.</summary>
    public int AutoCommitIntervalMs { get; init; } = 5_000;

    /// <summary>With <see cref="GroupProtocol.Classic"/>; otherwise the broker says it, as the interval of heartbeats.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>With <see cref="GroupProtocol.Classic"/>: how often the member says that it is there.</summary>
    public int HeartbeatIntervalMs { get; init; } = 3_000;

    /// <summary>With <see cref="GroupProtocol.Classic"/>, in order of preference; all members must have one in common, and cooperative and eager ones do not mix.</summary>
    public IReadOnlyList<PartitionAssignor> Assignors { get; init; } = [PartitionAssignor.Range];

    /// <summary>The most that one fetch brings of a partition; a larger batch comes alone.</summary>
    public int MaxPartitionFetchBytes { get; init; } = 1_048_576;

    /// <summary>Fetched bytes that were not consumed yet; above it nothing more is fetched.</summary>
    public long QueuedMaxBytes { get; init; } = 16_777_216;

    /// <summary>Whether records of open and aborted transactions are left out.</summary>
    public bool ReadCommitted { get; init; }

    /// <inheritdoc cref="ClientOptions.FromProperties"/>
    public static new ConsumerOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? loggers = null) => new(new PropertyValues(properties)) { LoggerFactory = loggers };

    /// <summary>Java names them by their classes, librdkafka by a word.</summary>
    private static List<PartitionAssignor>? AssignorsOf(PropertyValues values)
    {
        const string name = "partition.assignment.strategy";
        return values.Text(name)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(word => word.ToLowerInvariant() switch
        {
            "range" or "org.apache.kafka.clients.consumer.rangeassignor" => PartitionAssignor.Range,
            "roundrobin" or "org.apache.kafka.clients.consumer.roundrobinassignor" => PartitionAssignor.RoundRobin,
            "cooperative-sticky" or "org.apache.kafka.clients.consumer.cooperativestickyassignor" => PartitionAssignor.CooperativeSticky,
            _ => throw values.Wrong(name, $"may have range, roundrobin and cooperative-sticky, found \"{word}\"."),
        }).ToList();
    }

    internal override void ValidateReading()
    {
        AtLeast(1, SessionTimeoutMs, nameof(SessionTimeoutMs));
        AtLeast(1, HeartbeatIntervalMs, nameof(HeartbeatIntervalMs));
        AtLeast(1, AutoCommitIntervalMs, nameof(AutoCommitIntervalMs));
        base.ValidateReading();
        AtLeast(1, QueuedMaxBytes, nameof(QueuedMaxBytes));
        if (HeartbeatIntervalMs >= SessionTimeoutMs)
        {
            throw new ArgumentException("HeartbeatIntervalMs must be below SessionTimeoutMs");
        }

        if (Assignors.Count == 0 || (Assignors.Contains(PartitionAssignor.CooperativeSticky) && Assignors.Count > 1))
        {
            throw new ArgumentException("Assignors must be one cooperative or some eager ones");
        }
    }
}
