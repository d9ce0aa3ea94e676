using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Progress;

/// <summary>A cluster with default timeouts under a <see cref="ProgressLoad"/>, to which faults are applied one at a time.</summary>
internal sealed class ProgressRun
{
    private static readonly string[] PartitionCounts =
        ["offsets.topic.num.partitions", "transaction.state.log.num.partitions", "share.coordinator.state.topic.num.partitions"];

    private readonly ProgressLoad load;
    private readonly TimeSpan maxPause;
    private readonly List<string> stalls = [];
    private TimeSpan longestPause;

    public ProgressRun(Stage stage, TimeSpan maxPause, int size = 3, int diskMiB = 0, Action<BrokerCluster>? beforeStart = null)
    {
        this.maxPause = maxPause;
        var network = stage.Keep(new Namespaces(size, withHost: true));
        Cluster = stage.Keep(new BrokerCluster(network, [.. PartitionCounts.Select(key => $"{key}={size}")], diskMiB, size, controllers: 3));
        stage.OnFailure = () =>
        {
            Cluster.KeepFolder = true;
            Console.WriteLine($"    the logs of the brokers are in {Cluster.Folder}");
        };
        beforeStart?.Invoke(Cluster);
        Cluster.Start();
        load = stage.Keep(new ProgressLoad(Cluster.Bootstrap, size));
        load.StartAsync().GetAwaiter().GetResult();
        AwaitProgress("the start");
    }

    public BrokerCluster Cluster { get; }

    /// <summary>Returns the node ids by role: the active controller, then the other voters, then broker-only nodes.</summary>
    public int[] Roles()
    {
        var controller = -1;
        Patience.Await("a controller is active", BrokerCluster.Patient, () => (controller = ControllerCalls.Find(Cluster.EndPoints.Values)) > 0);
        return [.. Cluster.Ids.OrderBy(id => id != controller)];
    }

    /// <summary>Holds a fault until every client has progressed under it, repairs it, and waits for all replicas.</summary>
    /// <param name="duration">The minimum time for which the fault lasts.</param>
    public void Apply(string name, TimeSpan duration, Action inject, Action repair)
    {
        RestorePreferredLeaders();
        foreach (var meter in load.Meters)
        {
            meter.Reset();
        }

        var started = DateTime.UtcNow;
        inject();
        Patience.Linger(duration);
        AwaitProgress($"{name} at {started:HH:mm:ss}");
        repair();
        Patience.Await(
            $"all replicas are in sync after {name}", BrokerCluster.Patient,
            () => ClusterView.WhyNotWhole(Cluster) is null, () => ClusterView.WhyNotWhole(Cluster) ?? "");
        AwaitProgress($"the repair of {name}");

        var worst = load.Meters.GroupBy(static meter => meter.Family)
            .Select(static family => family.MaxBy(static meter => meter.LongestPause)!).ToList();
        var pauses = worst.Select(static meter => $"{meter.Family} {meter.LongestPause.TotalSeconds:0.0}");
        Console.WriteLine($"cluster  {started:HH:mm:ss}  {name,-42} longest pauses, s: {string.Join(", ", pauses)}");
        stalls.AddRange(worst.Where(meter => meter.LongestPause > maxPause).Select(meter => $"{name}: {meter}"));
        longestPause = worst.Select(static meter => meter.LongestPause).Append(longestPause).Max();
    }

    /// <summary>Returns a summary of the run.</summary>
    /// <exception cref="FaultException">An acknowledged record is lost or duplicated, or a pause was too long.</exception>
    public string Verify()
    {
        var records = load.Acknowledged.VerifyAsync(Cluster.Bootstrap).GetAwaiter().GetResult();
        return stalls.Count == 0
            ? $"{records} records verified, longest pause {longestPause.TotalSeconds:0.0} s"
            : throw new FaultException(string.Join("; ", stalls));
    }

    /// <summary>Gives every node leaders and coordinators again, so that the next fault affects every API family.</summary>
    private void RestorePreferredLeaders()
    {
        foreach (var topic in ClusterView.Leaders(Cluster).Keys.CountBy(static partition => partition.Topic))
        {
            ControllerCalls.ElectPreferred(Cluster.EndPoints[1], topic.Key, topic.Value);
        }

        AwaitProgress("a preferred leader election");
    }

    /// <summary>Waits for two successes of each client, because the first operation may have been in flight already.</summary>
    private void AwaitProgress(string after)
    {
        var targets = load.Meters.ToDictionary(static meter => meter, static meter => meter.Successes + 2);
        var stalled = load.Meters.Where(meter => meter.Successes < targets[meter]);
        Patience.Await($"every client progresses after {after}", TimeSpan.FromSeconds(45), () => !stalled.Any(), () => string.Join("; ", stalled));
    }
}
