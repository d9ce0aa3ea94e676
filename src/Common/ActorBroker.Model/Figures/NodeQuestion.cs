using System.Text.Json.Serialization;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Model.Figures;

/// <summary>What a node is asked for the console of another: each part that is wanted.</summary>
public sealed record NodeQuestion
{
    /// <summary>What the process takes.</summary>
    public bool Process { get; init; }

    /// <summary>What topics and groups do now.</summary>
    public bool Traffic { get; init; }

    /// <summary>The parts of the node and what waits for them.</summary>
    public bool Actors { get; init; }

    /// <summary>What clients use of their quotas.</summary>
    public bool Quotas { get; init; }

    /// <summary>Clients that push their metrics to the node.</summary>
    public bool Clients { get; init; }

    /// <summary>A group that the node coordinates.</summary>
    public string? Group { get; init; }

    public SeriesQuestion? Series { get; init; }

    /// <summary>A topic of which the segments are wanted, of the partitions that the node leads.</summary>
    public string? SegmentsOf { get; init; }

    /// <summary>A share group whose members have records, of the partitions that the node leads.</summary>
    public string? SharedBy { get; init; }

    /// <summary>Partitions whose ends are wanted, of those that the node leads.</summary>
    public IReadOnlyList<PartitionName>? Ends { get; init; }

    /// <summary>Gets whether the node's own report is wanted instead of its settings.</summary>
    [JsonInclude]
    internal bool Report { get; init; }

    [JsonInclude]
    internal TopicClientsQuery? TopicClients { get; init; }

    [JsonInclude]
    internal IReadOnlyList<BacklogQuery>? Backlogs { get; init; }
}

/// <summary>A partition by the name of its topic.</summary>
public readonly record struct PartitionName(string Topic, int Partition);

/// <summary>What a node knows of what it was asked for; null for what it was not.</summary>
/// <param name="Node">Its id.</param>
public sealed record NodeAnswer(int Node)
{
    public ProcessFigures? Process { get; init; }

    /// <summary>Topics of which the node leads partitions.</summary>
    public IReadOnlyList<TopicFigures>? Topics { get; init; }

    /// <summary>Groups that the node coordinates.</summary>
    public IReadOnlyList<GroupFigures>? Groups { get; init; }

    public IReadOnlyList<PartFigures>? Actors { get; init; }

    public IReadOnlyList<QuotaFigures>? Quotas { get; init; }

    /// <summary>Gets who holds the node's memory. It accompanies <see cref="Quotas"/>.</summary>
    [JsonInclude]
    internal MemoryReport? Memory { get; init; }

    public IReadOnlyList<ClientFigures>? Clients { get; init; }

    /// <summary>Why the group is as it is, as JSON: what <c>actorbroker status</c> is told.</summary>
    public string? GroupReport { get; init; }

    public IReadOnlyList<SeriesPoints>? Series { get; init; }

    /// <summary>Segments of the log, by partition.</summary>
    public IReadOnlyDictionary<int, int>? Segments { get; init; }

    /// <summary>Partitions of which members of the share group have records now.</summary>
    public IReadOnlyList<AcquiredFigures>? Acquired { get; init; }

    /// <summary>In the order of the question; -1 for a partition that the node does not lead.</summary>
    public IReadOnlyList<long>? Ends { get; init; }

    /// <summary>Gets the backlogs in the order of the question; null for a partition that the node does not lead.</summary>
    [JsonInclude]
    internal IReadOnlyList<Backlog?>? Backlogs { get; init; }

    /// <summary>Gets the recent writers and readers; also null if the node does not track them.</summary>
    [JsonInclude]
    internal TopicClientsReport? TopicClients { get; init; }

    [JsonInclude]
    internal SelfReport? Report { get; init; }

    [JsonInclude]
    internal Options.NodeSettingsReport? Settings { get; init; }
}

/// <param name="Records">How many of the partition's records members of a share group have.</param>
public sealed record AcquiredFigures(string Topic, int Partition, long Records);

/// <summary>What the process of a node takes.</summary>
/// <param name="CpuPercent">100 for one processor, over the last seconds.</param>
/// <param name="MemoryBytes">Resident.</param>
/// <param name="Connections">Of clients.</param>
/// <param name="StartedMs">Since when the node runs; milliseconds since 1970.</param>
/// <param name="Phase">How far the node is in its life.</param>
/// <param name="Logs">Logs that its start found, of which <paramref name="OpenedLogs"/> are open.</param>
public sealed record ProcessFigures(string Version, double CpuPercent, long MemoryBytes, int Connections, long StartedMs, string Phase, int Logs, int OpenedLogs);

/// <summary>What happens to a topic on one node, by the second.</summary>
/// <param name="SizeBytes">Of the partitions that the node leads.</param>
public sealed record TopicFigures(string Topic, double BytesIn, double BytesOut, double RecordsIn, long SizeBytes);

/// <summary>How far a group is behind, in records.</summary>
/// <param name="Topics">By topic.</param>
public sealed record GroupFigures(string Group, long Lag, IReadOnlyDictionary<string, long> Topics);

/// <summary>A part of a node.</summary>
/// <param name="Count">Actors in it.</param>
/// <param name="Mailbox">Messages that wait for them.</param>
public sealed record PartFigures(string Path, int Count, int Mailbox);

/// <summary>What a client uses of a quota on one node.</summary>
/// <param name="User">Empty where the quota is for client ids of all users, and <paramref name="ClientId"/> where it is for all of a user's.</param>
/// <param name="Quota">Kafka's name: <c>producer_byte_rate</c>, <c>consumer_byte_rate</c>, <c>request_percentage</c>.</param>
/// <param name="Used">In a second, over the windows that count.</param>
public sealed record QuotaFigures(string User, string ClientId, string Quota, double Used, double Limit);

/// <summary>A client that pushes its metrics (KIP-714).</summary>
/// <param name="InstanceId">The client's own id.</param>
/// <param name="Group">Its consumer group; null for none.</param>
/// <param name="Metrics">The last value of each by its name; of several with one name the sum.</param>
public sealed record ClientFigures(string InstanceId, string ClientId, string Principal, string Address, string Software, string? Group, long LastPushMs, IReadOnlyDictionary<string, double> Metrics);
