using ActorBroker.Client;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Brokers on loopback with short sessions for Streams groups. The row's launcher may start Apache Kafka instead.
/// </summary>
/// <param name="protocol">"streams", or "classic" to disable streams groups on the brokers.</param>
/// <param name="transactionVersion">The level to which that feature is lowered; -1 to leave it.</param>
internal sealed class StreamsCluster(Run run, string protocol, int transactionVersion, int count) : ISite
{
    public const int SessionTimeoutMs = 4000;

    private const int Port = 9092;

    public Nodes Nodes { get; } = new(Path.Combine(run.Work, "cluster"), count, Port);

    public Launcher Launcher => field ??= new(run.Launcher, Nodes.Directory, Port, Settings, Nodes.Count) { Executable = run.Program };

    public string Protocol => protocol;

    private string[] Settings =>
    [
        $"default.replication.factor={count}", $"min.insync.replicas={Math.Min(2, count)}",
        "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3",
        "auto.create.topics.enable=false", "transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
        $"group.streams.session.timeout.ms={SessionTimeoutMs}", "group.streams.min.session.timeout.ms=1000",
        "group.streams.heartbeat.interval.ms=500", "group.streams.min.heartbeat.interval.ms=500",
        "group.streams.initial.rebalance.delay.ms=0", "group.streams.num.standby.replicas=1", "group.min.session.timeout.ms=1000",
        .. protocol == "classic" ? ["group.coordinator.rebalance.protocols=classic,consumer"] : Array.Empty<string>(),
    ];

    [Site("streams")]
    public static ISite Create(Run run, string protocol = "streams", int transactionVersion = -1) =>
        new StreamsCluster(run, protocol, transactionVersion, 3);

    /// <summary>Has one broker, so that its faults take the whole cluster from the application.</summary>
    [Site("streams-single")]
    public static ISite CreateSingle(Run run) => new StreamsCluster(run, "streams", -1, 1);

    public async Task StartAsync(string program)
    {
        const string feature = "transaction.version";
        Launcher.Start();
        await using var admin = Nodes.CreateAdmin();
        await Retry.UntilAsync("all nodes are up", async () => (await admin.DescribeClusterAsync()).Brokers.Count == Nodes.Count);
        if (transactionVersion < 0)
        {
            return;
        }

        await Retry.UntilDoneAsync($"{feature} is lowered", () =>
            admin.Features.UpdateAsync([new FeatureLevelUpdate(feature, (short)transactionVersion, FeatureUpdateKind.SafeDowngrade)]));

        // A connection retains the feature levels with which it was opened.
        foreach (var address in Nodes.Bootstrap.Split(','))
        {
            await Retry.UntilAsync($"{address} has {feature} {transactionVersion}", async () =>
            {
                await using var broker = new KafkaAdmin(new ClientOptions { BootstrapServers = address });
                return (await broker.Features.DescribeAsync()).Single(static known => known.Name == feature).Level == transactionVersion;
            });
        }
    }

    /// <summary>Does not wait, so that the next fault can meet a broker that is still catching up.</summary>
    public Task AwaitHealthyAsync(IReadOnlyList<int> ids) => Task.CompletedTask;
}
