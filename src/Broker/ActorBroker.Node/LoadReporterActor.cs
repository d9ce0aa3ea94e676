using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Server;
using Akka.Actor;

namespace ActorBroker.Node;

/// <summary>
/// Reports this broker's load to the controller while continuous balancing is on or has moves in progress. Otherwise it has no timer.
/// Supervision: it holds no data, and the next report replaces a lost one.
/// </summary>
internal sealed class LoadReporterActor : HandlerActor, IWithTimers
{
    private readonly Broker broker;
    private readonly IActorRef controller;
    private Task reporting = Task.CompletedTask;

    public LoadReporterActor(Broker broker, IActorRef controller)
    {
        (this.broker, this.controller) = (broker, controller);
        Receive<MetadataChanged>(_ => Schedule());
        Receive<Tick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Tick;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));
        Schedule();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Schedule()
    {
        var (options, image) = (broker.Live.Current.Balancing, broker.Cluster.Image);
        if ((options.Enabled || BalancingLedger.Moves(image).Any()) && !Timers.IsTimerActive(nameof(Tick))
            && BrokerModeRules.SupportProblem(image) is null)
        {
            Timers.StartSingleTimer(nameof(Tick), new Tick(), TimeSpan.FromMilliseconds(options.IntervalMs));
        }
    }

    private void OnTick()
    {
        var image = broker.Cluster.Image;
        if (reporting.IsCompleted && image.Brokers.GetValueOrDefault(broker.NodeId) is { IsActive: true } self)
        {
            // Querying a file system can block.
            reporting = Task.Run(() =>
                controller.Tell(new ReportLoad(self.Id, self.Epoch, Directories(), Replicas(image)), ActorRefs.Nobody));
        }

        Schedule();
    }

    private ImmutableArray<DirectorySpace> Directories() =>
        [.. broker.DataDirectories.Paths.Where(path => !broker.DataDirectories.IsOffline(path)).Select(SpaceOf)];

    private DirectorySpace SpaceOf(string path)
    {
        try
        {
            var (total, usable) = broker.DataDirectories.GetSpace(path);
            return new DirectorySpace(total, usable, broker.DataDirectories.IsCordoned(path));
        }
        catch (IOException)
        {
            return new DirectorySpace(0, 0, IsCordoned: true);
        }
    }

    private ImmutableArray<ReplicaUsage> Replicas(ClusterImage image)
    {
        var replicas = from partition in broker.Partitions.All
                       let topic = image.FindTopic(partition.Id.Topic)
                       let bytes = partition.SizeInBytes
                       where topic is not null && bytes > 0
                       orderby bytes descending
                       select new ReplicaUsage(
                           new TopicIdPartition(topic.Id, partition.Id.Partition), bytes, partition.RecentTraffic.BytesPerSecond);
        return [.. replicas.Take(ReportLoad.MaxReplicas)];
    }
}
