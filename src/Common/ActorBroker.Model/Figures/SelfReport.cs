using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model.Security;

namespace ActorBroker.Model.Figures;

/// <summary>The state of one node as it knows it. <c>doctor</c>, the console, the metrics and <c>bundle</c> read it.</summary>
internal sealed record SelfReport(int Node)
{
    /// <summary>The read-only entry of DescribeConfigs with the broker's own report. It is returned only on request.</summary>
    public const string EntryName = "actorbroker.report";

    /// <summary>The entry in which any broker returns the reports of all nodes, including the controllers and workers.</summary>
    public const string ClusterEntryName = "actorbroker.reports";

    /// <summary>Later versions only add fields.</summary>
    public const int CurrentVersion = 1;

    /// <summary>Gets the version of the format; 0 if the node did not respond, or does not publish a report.</summary>
    public int Version { get; init; }

    public string? Release { get; init; }

    /// <summary>Gets the node's wall clock, in milliseconds since 1970.</summary>
    public long TimeMs { get; init; }

    /// <summary>Gets the first of the roles broker, worker and controller that the node has.</summary>
    public string? Role { get; init; }

    /// <summary>Gets whether the node has joined its cluster, and so knows the settings that are stored there.</summary>
    public bool HasMetadata { get; init; }

    /// <summary>Gets whether the node cannot reach a majority of the controllers.</summary>
    public bool IsQuorumLost { get; init; }

    /// <summary>Gets the settings that should agree between nodes, where they differ from the built-in defaults.</summary>
    public IReadOnlyList<SharedSetting> Settings { get; init; } = [];

    public IReadOnlyList<CertificateStatus> Certificates { get; init; } = [];

    public IReadOnlyList<DirectoryStatus> Directories { get; init; } = [];

    public IReadOnlyList<AddressFault> AddressFaults { get; init; } = [];

    public IReadOnlyList<FailingClient> FailingClients { get; init; } = [];

    public IReadOnlyList<RejectedPeer> RejectedPeers { get; init; } = [];

    public IReadOnlyList<BlockedPartition> BlockedPartitions { get; init; } = [];

    public IReadOnlyList<ReplicaFault> ReplicaFaults { get; init; } = [];

    public int OpenFiles { get; init; }

    public int MaxOpenFiles { get; init; }

    /// <summary>Gets whether the node acknowledges records without syncing them, although its operator has not chosen that.</summary>
    public bool IsUnsynced { get; init; }

    /// <summary>Gets the names of the ports and services that unauthenticated peers can use.</summary>
    public IReadOnlyList<string> OpenDoors { get; init; } = [];

    /// <summary>Gets one sentence for each problem of the node's services.</summary>
    public IReadOnlyList<string> ServiceProblems { get; init; } = [];

    public SecretsReport? Secrets { get; init; }

    public IReadOnlyList<QuotaFigures> QuotaUsage { get; init; } = [];

    /// <summary>Gets the store of tiered storage: empty for none, and null on a node that cannot have one.</summary>
    public string? RemoteStore { get; init; }

    public IReadOnlyList<string> RemoteStoreProblems { get; init; } = [];

    /// <summary>Returns the report without the parts that name clients and partitions.</summary>
    public SelfReport WithoutNames() => this with { FailingClients = [], BlockedPartitions = [], ReplicaFaults = [] };

    public static string Format(IReadOnlyList<SelfReport> reports) =>
        JsonSerializer.Serialize(reports, SelfReportJson.Default.IReadOnlyListSelfReport);

    /// <exception cref="JsonException">The text is not a list of reports.</exception>
    public static IReadOnlyList<SelfReport> Parse(string json) =>
        JsonSerializer.Deserialize(json, SelfReportJson.Default.IReadOnlyListSelfReport) ?? [];
}

/// <param name="Value">The value as it was written.</param>
/// <param name="Meaning">The same text for equal values, such as <c>7d</c> and <c>168h</c>.</param>
/// <param name="Place">The file and line, variable or option; null if no user has set the value.</param>
internal sealed record SharedSetting(string Name, string? KafkaName, string Value, string Meaning, string? Place, string? Default);

/// <param name="Use">The listener's name or setting, or <see cref="Cluster"/>.</param>
/// <param name="Subject">The certificate of the chain that expires first.</param>
/// <param name="IsIssuer">Whether that is an issuer's certificate, and not the node's own.</param>
/// <param name="ReloadError">Why the node could not load the changed files, and still uses the previous ones.</param>
/// <param name="WarnsFromMs">The time from which the expiry is worth a warning.</param>
internal sealed record CertificateStatus(string Use, string Subject, bool IsIssuer, long ExpiresMs, string? ReloadError, long WarnsFromMs)
{
    /// <summary>The use of the certificate between the nodes.</summary>
    public const string Cluster = "cluster.tls";

    private static readonly TimeSpan Notice = TimeSpan.FromDays(30);

    /// <param name="isRenewed">
    /// Whether the certificate has been replaced while the node runs. A short-lived one is then expected to be renewed again, which
    /// tools do after at most three quarters of its lifetime.
    /// </param>
    public static CertificateStatus Of(string use, X509Certificate2 own, X509Certificate2 first, string? reloadError, bool isRenewed)
    {
        var (expiry, isIssuer) = (new DateTimeOffset(first.NotAfter), !ReferenceEquals(own, first));
        var quarter = (first.NotAfter - first.NotBefore) / 4;
        var warnsFrom = expiry - (isRenewed && !isIssuer && quarter < Notice ? quarter : Notice);
        return new(use, first.Subject, isIssuer, expiry.ToUnixTimeMilliseconds(), reloadError, warnsFrom.ToUnixTimeMilliseconds());
    }
}

/// <param name="Failure">Why the directory is offline; null while it works.</param>
/// <param name="SecondsUntilFull">By the trend of up to one day; null if the free space is not shrinking.</param>
internal sealed record DirectoryStatus(
    string Path, string? Failure, bool IsFull, long FreeBytes, long MinFreeBytes, long? SecondsUntilFull, int Strays, long StrayBytes);

/// <summary>An advertised address that cannot lead clients to the node.</summary>
/// <param name="Error">Why the node cannot connect to the address itself; null if another broker advertises it too.</param>
internal sealed record AddressFault(string Listener, string Address, string? Error);

/// <summary>A peer on the cluster port with which the handshake keeps failing.</summary>
/// <param name="Nodes">The absent nodes that have the peer's address.</param>
internal sealed record RejectedPeer(string Address, string Reason, IReadOnlyList<int> Nodes);

/// <summary>A partition in which an open transaction has blocked read_committed consumers for at least a minute.</summary>
internal sealed record BlockedPartition(string Topic, int Partition, long Offset, long ProducerId, long SinceMs);

/// <param name="Kind">One of the constants of this type.</param>
/// <param name="Count">The number of replicas with this kind of fault.</param>
/// <param name="Example">One of their partitions.</param>
internal sealed record ReplicaFault(string Kind, int Count, string Example, string? Reason = null)
{
    public const string Offline = "offline";
    public const string Damaged = "damaged";
    public const string Uncleanable = "uncleanable";
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<SelfReport>))]
internal sealed partial class SelfReportJson : JsonSerializerContext;
