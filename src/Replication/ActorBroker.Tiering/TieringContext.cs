using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.ObjectStorage;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Tiering.Format;
using ActorBroker.Tiering.Metrics;
using ActorBroker.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tiering;

/// <summary>The store, and the parts of a broker that tiered storage uses.</summary>
internal sealed class TieringContext
{
    private const int FirstBackoffMs = 500;

    /// <summary>A restored topic must not lose records to the defaults of its new cluster.</summary>
    private static readonly string[] InheritedConfigs =
        [TopicConfigNames.RetentionMs, TopicConfigNames.RetentionBytes, TopicConfigNames.CleanupPolicy];

    public TieringContext(Func<BrokerOptions> live, Func<IObjectStore> openStore, Meter meter, Clocks clocks, ILogger log)
    {
        (Live, Meter, Clocks, Log) = (live, meter, clocks, log);
        Metrics = new TieringMetrics(meter);
        Health = new RemoteStoreHealth(log, Time, IsInUse);
        Store = new MonitoredStore(openStore, Options.Store, TimeSpan.FromMilliseconds(Options.RequestTimeoutMs), Time)
        {
            Health = Health,
            TimeoutSetting = "tiering.request-timeout",
        };
        Archive = new SegmentArchive(Store, Options.ChunkBytes, Metrics, Health)
        {
            CopyQuota = new(() => Options.MaxCopyBytesPerSecond, Time),
            FetchQuota = new(() => Options.MaxFetchBytesPerSecond, Time),
        };
    }

    public required ClusterState Cluster { get; init; }

    public required LocalPartitions Partitions { get; init; }

    public required Func<ControllerCommand, Task<ControllerReply?>> Controller { private get; init; }

    /// <summary>Gets the source of the broker's settings, including those changed at run time.</summary>
    public Func<BrokerOptions> Live { get; }

    public IObjectStore Store { get; }

    public SegmentArchive Archive { get; }

    public RemoteStoreHealth Health { get; }

    public Meter Meter { get; }

    public TieringMetrics Metrics { get; }

    public ILogger Log { get; }

    public Clocks Clocks { get; }

    /// <summary>Gets the clock for timeouts and backoffs.</summary>
    public TimeProvider Time => Clocks.Waits;

    public NodeId Self => Live().Node.Id;

    public TieringOptions Options => Live().Tiering;

    /// <summary>Returns the controller's reply, or null if no controller responded. The command may then still take effect.</summary>
    public Task<ControllerReply?> AskControllerAsync(ControllerCommand command, CancellationToken cancellation) =>
        Controller(command).WaitAsync(cancellation);

    /// <summary>Returns the delay after a number of consecutive failures, starting at 1.</summary>
    public TimeSpan Backoff(int failures) => new Backoff(FirstBackoffMs, Options.TaskIntervalMs).Delay(failures);

    /// <summary>Returns whether an object belongs to a finished segment in the catalog.</summary>
    public bool IsInUse(string key) => SegmentKey.Parse(key) is { } segment
        && Cluster.Image.RemoteLogOf(new(segment.Topic.Id, segment.Partition)).Segments.GetValueOrDefault(segment.Id)
            is { State: RemoteSegmentState.Finished };

    public TopicManifest ManifestOf(TopicImage topic)
    {
        var own = Cluster.Image.ConfigOf(ConfigResource.Topic(topic.Name));
        var configs = own.SetItems(
            InheritedConfigs.Select(name => KeyValuePair.Create(name, TopicConfigs.ValueOf(name, own, Live().Topics.Defaults))));
        var replicationFactor = topic.Partitions.Min(static partition => partition.Replicas.Length);
        return new(Cluster.Image.RemoteNameOf(topic.Id)
            ?? topic.Name, Cluster.ClusterId, topic.Partitions.Count, replicationFactor, configs);
    }
}
