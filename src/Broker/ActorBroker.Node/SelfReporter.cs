using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Node.Metrics;
using ActorBroker.Node.Status;
using ActorBroker.Server;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>Builds this node's report on request. It works at any point of a start, and with a hung disk. Thread-safe.</summary>
internal sealed class SelfReporter(BrokerOptions options, NodeEnvironment environment, LogManager logs, NodeTls? tls)
{
    /// <summary>A rejected node retries every few seconds.</summary>
    private const int PeerWindowMs = 20_000;

    private const int MaxBlockedPartitions = 100;

    private static readonly TimeSpan DiskTimeout = TimeSpan.FromMilliseconds(200);

    private readonly FailureTable rejectedPeers = new(PeerWindowMs, environment.Clocks.Waits);
    private Task<StrayDirectories[]>? countingStrays;

    /// <summary>Gets or sets the source of the settings; null until the actor system runs.</summary>
    public SettingsReporter? Settings { get; set; }

    /// <summary>Gets or sets the source of the nodes that are not members, with their cluster addresses.</summary>
    public Func<IEnumerable<(NodeId Node, HostPort Address)>>? ListAbsentNodes { get; set; }

    /// <summary>Gets or sets the broker and its listeners; null before they exist, and on a node without the broker role.</summary>
    public ServingParts? Server { get; set; }

    /// <inheritdoc cref="SelfReport.Role"/>
    public string Role => options.Node.Roles.HasFlag(NodeRoles.Broker) ? "broker" : options.Node.IsWorker ? "worker" : "controller";

    public void OnPeerRejected(string address, string reason) => rejectedPeers.Add(new("peer", address, null, "", reason));

    public SelfReport Report()
    {
        var report = new SelfReport(options.Node.Id.Value)
        {
            Version = SelfReport.CurrentVersion,
            Release = BrokerVersion.Text,
            TimeMs = environment.Clocks.Waits.GetUtcNow().ToUnixTimeMilliseconds(),
            Role = Role,
            HasMetadata = Settings?.Cluster is not null,
            IsQuorumLost = Settings?.Cluster?.Connectivity.IsQuorumLost == true,
            Settings = ListSettings(),
            Certificates = ListCertificates(),
            Directories = ListDirectories(),
            AddressFaults = ListAddressFaults(),
            FailingClients = ListFailingClients(),
            RejectedPeers = ListRejectedPeers(),
            OpenFiles = OpenFiles.Count(),
            MaxOpenFiles = OpenFileLimit.OfProcess,
            ServiceProblems = environment.ServiceProblems?.Invoke() ?? [],
        };
        return Server is not var (broker, _) ? report : report with
        {
            BlockedPartitions = [.. broker.Partitions.Blocked.OrderBy(static one => one.SinceMs).Take(MaxBlockedPartitions)],
            ReplicaFaults = [.. ListReplicaFaults(broker)],
            IsUnsynced = ClusterDefaults.IsUnsynced(broker.Options, broker.Cluster.Image),
            OpenDoors = [.. OpenDoorsEntry.Find(broker.Options)],
            Secrets = broker.DescribeSecrets?.Invoke(),
            QuotaUsage = broker.QuotaUsage?.Invoke() ?? [],
            RemoteStore = broker.Options.Tiering.Store ?? "",
            RemoteStoreProblems = [.. broker.RemoteStoreProblems],
        };
    }

    public List<SharedSetting> ListSettings() => SharedSettings.Of(Settings?.Report().Settings ?? []);

    public List<FailingClient> ListFailingClients() => Server?.Host.Failures.List() ?? [];

    public List<CertificateStatus> ListCertificates() =>
    [
        .. tls is null ? [] : new[] { tls.Describe() }, .. Server?.Host.Certificates ?? [],
        .. environment.ListCertificates?.Invoke() ?? [],
    ];

    public List<AddressFault> ListAddressFaults() => Server is not var (broker, host) ? [] :
    [
        .. host.Advertised.Faults,
        .. from listener in host.Listeners
           where options.Network.CheckAdvertised && !AdvertisedCheck.IsPublishedPort(listener)
           let address = new HostPort(listener.AdvertisedHost, listener.AdvertisedPort)
           where broker.VisibleBrokers(listener.Name)
               .Any(other => other.Id != broker.NodeId && new HostPort(other.Host, other.Port) == address)
           select new AddressFault(listener.Name, $"{address}", null),
    ];

    /// <summary>An inbound peer is known only by its IP address, and an outbound one by its host and port.</summary>
    public List<RejectedPeer> ListRejectedPeers() => rejectedPeers.List().ConvertAll(peer => new RejectedPeer(
        peer.Address, peer.Code,
        [
            .. (ListAbsentNodes?.Invoke() ?? [])
                .Where(node => node.Address.Host == peer.Address || $"{node.Address.Host}:{node.Address.Port}" == peer.Address)
                .Select(static node => node.Node.Value).Distinct(),
        ]));

    private List<DirectoryStatus> ListDirectories()
    {
        // Only one count runs at a time, so a hung disk blocks one thread however many reports are requested.
        var counting = countingStrays is { IsCompleted: false } running ? running : countingStrays = Task.Run(CountStrays);
        var strays = Task.WaitAny([counting], DiskTimeout) == 0 && counting.IsCompletedSuccessfully ? counting.Result : null;
        List<DirectoryStatus> open = [.. logs.Directories.Select((one, index) => Describe(one.State, strays?[index] ?? default))];
        var failed = options.Storage.DataDirs.Where(path => !open.Exists(directory => directory.Path == path));
        return [.. open, .. failed.Select(static path => new DirectoryStatus(path, "it failed to open", false, 0, 0, null, 0, 0))];
    }

    private StrayDirectories[] CountStrays() => [.. logs.Directories.Select(static one => one.State.IsOffline ? default : one.Strays)];

    private static DirectoryStatus Describe(DirectoryState state, StrayDirectories strays) => new(
        state.Path, state.Failure?.Message, state.IsFull, state.Space.AvailableBytes, state.MinFreeBytes,
        state.Space.SecondsUntilFull(state.MinFreeBytes) is < FreeSpace.Never and var seconds ? seconds : null, strays.Count, strays.Bytes);

    private IEnumerable<ReplicaFault> ListReplicaFaults(Broker broker)
    {
        if (broker.Partitions.All.Where(static partition => partition.IsOffline).ToList() is [var failed, ..] offline)
        {
            yield return new(ReplicaFault.Offline, offline.Count, $"{failed.Id}");
        }

        if (logs.Logs.Where(static log => log.CorruptRanges.Count > 0).ToList() is [var corrupt, ..] damaged)
        {
            yield return new(ReplicaFault.Damaged, damaged.Count, $"{corrupt.Partition}");
        }

        if (logs.Logs.Where(static log => log.CompactionProblem is not null).ToList() is [var dirty, ..] uncleanable)
        {
            yield return new(ReplicaFault.Uncleanable, uncleanable.Count, $"{dirty.Partition}", dirty.CompactionProblem);
        }
    }

    internal sealed record ServingParts(Broker Broker, ListenerHost Host);
}
