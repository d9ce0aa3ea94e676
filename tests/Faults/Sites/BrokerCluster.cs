namespace ActorBroker.FaultHarness;

/// <summary>A cluster without security whose clocks can be shifted. Every node must agree that it is healthy.</summary>
/// <param name="voters">The number of controllers. They are the first nodes, and the others are only brokers.</param>
/// <param name="settings">Changes to the shipped settings. Each internal topic has a partition for each node.</param>
internal class BrokerCluster(Run run, int count, int voters, params string[] settings)
    : ProcessCluster(run.Work, null, Credentials.Anonymous, Credentials.Anonymous, count: count)
{
    public const int RegistryPort = 8081;

    /// <summary>Allows so many deliveries that a share group gives up no record merely because responses were lost.</summary>
    public const int DeliveryLimit = 10;

    private static readonly string[] InternalTopics = ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"];

    /// <summary>Keeps the state topics compacting, snapshotting and pruning, and lets many locks and sessions expire.</summary>
    private static readonly string[] CoordinatorSettings =
    [
        .. InternalTopics.Select(static topic => $"{topic}.segment.bytes=50000"),
        "log.cleaner.min.cleanable.ratio=0.1", "log.cleaner.backoff.ms=2000", "group.initial.rebalance.delay.ms=200",
        "share.coordinator.snapshot.update.records.per.snapshot=50", "share.coordinator.cold.partition.snapshot.interval.ms=10000",
        "share.coordinator.state.topic.prune.interval.ms=5000", "group.share.initialize.retry.interval.ms=5000",
        "group.share.min.session.timeout.ms=6000", "group.share.session.timeout.ms=6000", "group.share.min.heartbeat.interval.ms=500",
        "group.share.heartbeat.interval.ms=500", "group.share.min.record.lock.duration.ms=3000", "group.share.record.lock.duration.ms=3000",
        $"group.share.delivery.count.limit={DeliveryLimit}",
    ];

    public override IEnumerable<int> Voters => Nodes.Ids.Take(voters);

    /// <summary>Gets the nodes' disks, if they can lose power.</summary>
    public List<LoopDisk> Disks { get; } = [];

    /// <summary>Gets whether the nodes' disks are small enough to fill.</summary>
    public bool HasSmallDisks { get; private init; }

    protected string[] Settings => [.. InternalTopics.Select(topic => $"{topic}.num.partitions={Nodes.Count}"), .. settings];

    protected Run Run => run;

    [Site("brokers")]
    public static ISite Brokers(Run run, int count = 3, int voters = 3) => new BrokerCluster(run, count, voters);

    [Site("coordinators")]
    public static ISite Coordinators(Run run) => new BrokerCluster(run, 3, 3, CoordinatorSettings);

    [Site("registries")]
    public static ISite Registries(Run run) => new BrokerCluster(
        run, 3, 3, $"registry.listener={BridgeNetwork.NodeAddress}:{RegistryPort}", "console.allow-remote-anonymous=true");

    [Site("small-disks")]
    public static ISite SmallDisks(Run run, int count = 3)
    {
        var cluster = new BrokerCluster(run, count, 3) { HasSmallDisks = true };
        cluster.Mount(static directory => CommandLine.Execute("mount", "-t", "tmpfs", "-o", "size=384m", "faults", directory));
        return cluster;
    }

    /// <summary>Needs root, loop devices and mkfs.ext4.</summary>
    [Site("ext4-disks")]
    public static ISite Ext4Disks(Run run)
    {
        var cluster = new BrokerCluster(run, 3, 3);
        cluster.Mount(directory => cluster.Disks.Add(new LoopDisk(directory, mebibytes: 1024)));
        return cluster;
    }

    public override async Task StartAsync(string program)
    {
        foreach (var id in Nodes.Ids)
        {
            SetClock(id, TimeSpan.Zero);
        }

        var variables = FaultLibrary.Variables(run, ClockOf("{id}"));
        Nodes.StartOptions.AddRange(["--voters", $"{voters}", .. variables.SelectMany(static variable => new[] { "--env", variable })]);
        Network.Create();
        Nodes.Launch(program, Settings);
        await AwaitHealthyAsync([.. Nodes.Ids]);
    }

    public override Task AwaitHealthyAsync(IReadOnlyList<int> ids) =>
        Steps.RequireAsync("the cluster is healthy", () => FindDefects(ids), run.Timeout);

    /// <summary>Returns why the cluster does not consist of exactly these healthy nodes.</summary>
    public virtual IEnumerable<string> FindDefects(IReadOnlyList<int> ids) => View.FindDefects(ids);

    /// <summary>Sets a node's wall clock to that of the machine plus an offset.</summary>
    public void SetClock(int id, TimeSpan offset) => FaultLibrary.SetClock(ClockOf($"{id}"), offset);

    /// <summary>Delays each of a node's syncs, or with a negative delay blocks them.</summary>
    public void SetSyncDelay(int id, long delayMs) => FaultLibrary.SetSyncDelay(ClockOf($"{id}"), delayMs);

    private string ClockOf(string id) => Path.Combine(run.Work, $"clock-{id}");

    private void Mount(Action<string> mount)
    {
        foreach (var id in Nodes.Ids)
        {
            mount(Directory.CreateDirectory(Nodes.DataOf(id)).FullName);
        }
    }
}
