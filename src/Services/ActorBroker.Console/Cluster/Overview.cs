namespace ActorBroker.WebConsole.Cluster;

/// <summary>How the cluster is, at a glance.</summary>
/// <param name="Level"><c>ok</c>, <c>warning</c> or <c>critical</c>.</param>
/// <param name="Sentence">The same for people.</param>
/// <param name="Controller">The node that is it; null while there is none.</param>
/// <param name="MetadataVersion">The level of the cluster's records.</param>
/// <param name="Quorum">Null for who may not see it.</param>
/// <param name="UnderReplicated">Partitions of which not all replicas are in sync.</param>
/// <param name="Offline">Partitions without a leader.</param>
/// <param name="UnderMinIsr">Partitions that refuse acks=all.</param>
public sealed record Overview(
    string Level, string Sentence, IReadOnlyList<OverviewProblem> Problems, int? Controller, string MetadataVersion, IReadOnlyList<OverviewNode> Nodes, OverviewQuorum? Quorum,
    int Topics, int Partitions, int Groups, int UnderReplicated, int Offline, int UnderMinIsr, IReadOnlyList<OverviewDisk> Disks);

/// <param name="Link">A view of the page; null for none.</param>
public sealed record OverviewProblem(string Level, string What, string Advice, string? Link);

/// <param name="Address">Of its first listener for clients.</param>
public sealed record OverviewNode(int Id, bool Alive, IReadOnlyList<string> Roles, string? Rack, string Address);

public sealed record OverviewQuorum(IReadOnlyList<OverviewVoter> Voters, int LeaderEpoch, long HighWatermark);

/// <param name="Lag">Records of the metadata that it lacks.</param>
public sealed record OverviewVoter(int Id, long Lag, long? LastCaughtUpMs);

/// <param name="FullAt">When it is full if all goes on as in the last hour; null for never.</param>
public sealed record OverviewDisk(int Node, string Path, long UsedBytes, long TotalBytes, long? FullAt, bool Offline);

/// <summary>What happens now, by the second.</summary>
/// <param name="Lag">By group.</param>
public sealed record Rates(long AtMs, double BytesIn, double BytesOut, double RecordsIn, IReadOnlyDictionary<string, long> Lag);
