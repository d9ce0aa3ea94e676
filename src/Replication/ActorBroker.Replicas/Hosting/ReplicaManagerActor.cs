using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using Akka;
using Akka.Actor;

namespace ActorBroker.Replicas.Hosting;

/// <summary>
/// Begins, configures and ends the replicas of this node, as the cluster image says: entities of the broker's shard, which it tells by name. Answers
/// <see cref="WhenServing"/>.
/// Supervision: restarted by the node's rule; replicas in a cluster's shard run meanwhile. Replicas are restarted by their shard.
/// </summary>
public sealed partial class ReplicaManagerActor : HandlerActor, IWithTimers
{
    /// <summary>Replicas that one line of the log names.</summary>
    private const int NamesInLog = 10;

    /// <summary>The steps of a fail-over are told when they have had so long.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(5);

    private readonly ReplicaSettings settings;
    private readonly ClusterState cluster;
    private readonly LocalPartitions partitions;
    private readonly LogManager logs;
    private readonly HostedReplicas replicas = new();
    private readonly List<(HashSet<Partition> Missing, IActorRef ReplyTo)> waiting = [];
    private readonly List<EarlyRequest> early = [];
    private ICancelable[] upkeep = [];

    /// <summary>The settings of the last topic whose replicas were started. Its other partitions share them.</summary>
    private (long Version, TopicId Topic, TopicConfig Config)? lastConfig;

    /// <summary>The image after the last change that this actor has carried out; the node may have applied more. Null while this process is not registered.</summary>
    private ClusterImage? heard;

    public ReplicaManagerActor(ReplicaSettings settings, ClusterState cluster, LocalPartitions partitions, LogManager logs)
    {
        this.settings = settings;
        this.cluster = cluster;
        this.partitions = partitions;
        this.logs = logs;
        Receive<MetadataChanged>(OnMetadata);
        Receive<ReplicaActor.Announced>(announced => OnAnnounced(announced.Partition));
        Receive<BeginAgain>(again => OnBeginAgain(again.Partition));
        Receive<RemindUnanswered>(_ => OnRemindUnanswered());
        Receive<ReplicaActor.Opened>(opened => OnDecided(opened.Partition));
        Receive<ReplicaActor.Failed>(failed => OnDecided(failed.Partition));
        Receive<WhenServing>(request => OnWhenServing(new EarlyRequest(request, Sender, cluster.Image.Version)));
        Receive<Maintain>(_ => TellAll(ReplicaActor.Maintain.Instance));
        Receive<ReplicaActor.ExpireProducers>(TellAll);
        Receive<FailoverEnded>(ended => ReplicaTrace.FailedOver(ActorLogger.Of(Context), ended.Broker, ended.Applied, partitions.Failover.End()));
        Receive<Terminated>(terminated => OnTerminated(terminated.ActorRef));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Answered with <see cref="Done"/> when all replicas that this node has of the topics serve, or have failed.</summary>
    public sealed record WhenServing(IReadOnlyCollection<string> Topics);

    /// <param name="Version">Of the newest image that whoever asks may have seen.</param>
    private readonly record struct EarlyRequest(WhenServing Request, IActorRef ReplyTo, long Version);

    private sealed record FailoverEnded(NodeId Broker, DateTimeOffset Applied);

    private sealed record Maintain
    {
        public static Maintain Instance { get; } = new();
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));
        StartHosting();
        MaybeBegin();
        upkeep =
        [
            settings.Clocks.Policy.TellEvery(Context, settings.MaintenanceInterval, Maintain.Instance),
            settings.Clocks.Policy.TellEvery(Context, settings.ProducerExpiryInterval, ReplicaActor.ExpireProducers.Instance),
        ];
    }

    protected override void PostStop() => Array.ForEach(upkeep, static one => one.Cancel());

    /// <summary>Takes up the replicas of the image that has this process's registration.</summary>
    private void MaybeBegin()
    {
        var image = cluster.Image;
        if (settings.Incarnation is { } incarnation && image.Brokers.GetValueOrDefault(settings.NodeId)?.IncarnationId != incarnation)
        {
            return;
        }

        heard = image;
        StopForgotten(image);
        RemoveWhatIsNotHere(image);
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                StartIfHere(image, topic, partition, isNew: false);
            }
        }
    }

    private void OnMetadata(MetadataChanged changed)
    {
        if (HasEnded)
        {
            return;
        }

        if (heard is null)
        {
            MaybeBegin();
            AnswerEarly();
        }

        if (heard is null || changed.Image.Version <= heard.Version)
        {
            return;
        }

        heard = changed.Image;
        MaybeTimeFailover(changed.Events);
        OnChanges(changed.Image, changed.Events);
        AnswerEarly();
    }

    private void MaybeTimeFailover(ImmutableArray<MetadataEvent> changes)
    {
        if (!Timers.IsTimerActive(nameof(FailoverEnded)) && changes.OfType<BrokerChanged>().FirstOrDefault(broker => broker.Fenced == true && broker.Id != settings.NodeId) is { } lost)
        {
            partitions.Failover.Begin();
            Timers.StartSingleTimer(nameof(FailoverEnded), new FailoverEnded(lost.Id, settings.Clocks.Waits.GetUtcNow()), FailoverTime);
        }
    }

    /// <summary>What one of many changes says of a replica may be said by others too: each replica hears once what it is after all of them.</summary>
    private void OnChanges(ClusterImage image, ImmutableArray<MetadataEvent> changes)
    {
        var assigned = new HashSet<TopicIdPartition>();
        var tiered = new HashSet<Partition>();
        var configured = new HashSet<ConfigResource>();
        foreach (var change in changes)
        {
            switch (change)
            {
                case PartitionCreated created:
                    assigned.Add(new TopicIdPartition(created.Topic, created.Partition.Index));
                    break;
                case PartitionChanged partition:
                    assigned.Add(new TopicIdPartition(partition.Topic, partition.Index));
                    break;
                case MirrorTopicSet mirror:
                    assigned.UnionWith(replicas.Of(mirror.Id).Select(replica => new TopicIdPartition(mirror.Id, replica.Id.Partition)));
                    break;
                case MirrorPartitionSet mirror:
                    assigned.Add(new TopicIdPartition(mirror.Topic, mirror.Index));
                    break;
                case IRemoteLogEvent remote when replicas.Find(remote.Partition) is { } replica:
                    tiered.Add(replica);
                    break;
                case RemoteTopicDiscarded discarded:
                    tiered.UnionWith(replicas.Of(discarded.Id));
                    break;
                // Epochs and fences of a broker are news for the replicas that replicate with it.
                case BrokerRegistered broker:
                    assigned.UnionWith(replicas.SharedWith(broker.Broker.Id));
                    break;
                case BrokerChanged broker:
                    assigned.UnionWith(replicas.SharedWith(broker.Id));
                    break;
                case BrokerUnregistered broker:
                    assigned.UnionWith(replicas.SharedWith(broker.Id));
                    break;
                case TopicRenamed renamed:
                    StopRenamed(image, renamed.Id);
                    break;
                case TopicDeleted deleted:
                    StopAll(deleted.Id);
                    break;
                case ConfigChanged { Resource.Type: ConfigResourceType.Topic or ConfigResourceType.Broker } config:
                    configured.Add(config.Resource);
                    break;
            }
        }

        Reconfigure(image, configured);
        foreach (var partition in tiered)
        {
            partition.Replica.Tell(ReplicaActor.RemoteLogChanged.Instance, Self);
        }

        foreach (var id in assigned)
        {
            if (image.FindTopic(id.TopicId) is { } topic)
            {
                OnAssigned(image, topic, topic.Partitions[id.Partition]);
            }
        }
    }

    /// <summary>
    /// Logs without a replica in the image. Where this node knows that the replica was its own, the topic was deleted, or the replica given to others, while the node was away: the
    /// log is deleted, as it would have been then. All others are kept under another name, for an operator to look at.
    /// </summary>
    private void RemoveWhatIsNotHere(ClusterImage image)
    {
        var deleted = new List<string>();
        foreach (var log in logs.Logs.Where(log => log.Partition.Topic != TopicName.ClusterMetadata && !IsHere(image, log) && !stoppingNames.Contains(log.Partition)).ToList())
        {
            if (HasOutdatedName(image, log))
            {
                logs.Released.Add(log);
            }
            else if (cluster.Earlier.Had(log.TopicId, log.Partition, before: image.Version))
            {
                logs.Delete(log);
                deleted.Add(log.Partition.ToString());
            }
            else
            {
                logs.MarkStray(log);
            }
        }

        if (deleted.Count > 0)
        {
            ReplicaTrace.Deleted(
                ActorLogger.Of(Context), deleted.Count, string.Join(", ", deleted.Take(NamesInLog)) + (deleted.Count > NamesInLog ? " …" : ""));
        }
    }

    /// <summary>Returns whether the log's topic was deleted or undeleted since the log got its name.</summary>
    private bool HasOutdatedName(ClusterImage image, PartitionLog log) =>
        image.FindTopic(log.TopicId) is { } topic && IsAssigned(topic, log.Partition.Partition)
        && image.NamesOf(topic).Contains(log.Partition.Topic)
        && logs.Find(new TopicPartition(topic.Name, log.Partition.Partition))?.TopicId != topic.Id;

    private bool IsAssigned(TopicImage topic, int index) =>
        index < topic.Partitions.Count && topic.Partitions[index].Replicas.Contains(settings.NodeId);

    private bool IsHere(ClusterImage image, PartitionLog log) => image.FindTopic(log.Partition.Topic) is { } topic
        && log.Partition.Partition < topic.Partitions.Count
        && (log.TopicId == topic.Id || log.TopicId == TopicId.Zero)
        && topic.Partitions[log.Partition.Partition].Replicas.Contains(settings.NodeId);

    private void StartIfHere(ClusterImage image, TopicImage topic, PartitionImage assigned, bool isNew)
    {
        var id = new TopicIdPartition(topic.Id, assigned.Index);
        if (!assigned.Replicas.Contains(settings.NodeId) || replicas.Find(id) is not null || renaming.Contains(id)
            || stoppingNames.Contains(new TopicPartition(topic.Name, assigned.Index)))
        {
            return;
        }

        var config = ConfigOf(image, topic);
        var known = partitions.Find(id);
        var mirror = MirrorAssignment.From(image, topic.Id, assigned.Index);
        var partition = known
            ?? new Partition(new TopicPartition(topic.Name, assigned.Index), topic.Id, assigned, config, settings.NodeId, mirror)
            {
                IsNew = isNew, Region = region, Failover = partitions.Failover, Traffic = partitions.Traffic.Enter(topic.Name),
                Cluster = cluster, Host = partitions,
            };
        replicas.Set(partition, assigned.Replicas);
        Begin(partition, PartitionStates.From(image, assigned));
        ReportIfUnclean(partition, assigned);
        if (known is null)
        {
            partitions.Add(partition);
        }
        else
        {
            // Of a replica manager that failed.
            partition.TellEntity(new ReplicaActor.Configure(config), Self);
            Assign(partition, image, assigned);
        }
    }

    private TopicConfig ConfigOf(ClusterImage image, TopicImage topic)
    {
        if (lastConfig is not { } last || last.Version != image.Version || last.Topic != topic.Id)
        {
            lastConfig = last = (image.Version, topic.Id, settings.ConfigOf(image, topic.Name));
        }

        return last.Config;
    }

    private void OnAssigned(ClusterImage image, TopicImage topic, PartitionImage assigned)
    {
        var id = new TopicIdPartition(topic.Id, assigned.Index);
        if (replicas.Find(id) is not { } partition)
        {
            StartIfHere(image, topic, assigned, isNew: true);
        }
        else if (assigned.Replicas.Contains(settings.NodeId))
        {
            replicas.Set(partition, assigned.Replicas);
            Assign(partition, image, assigned);
        }
        else
        {
            // Reassigned to others, who have everything: the controller committed it only then.
            Stop(partition);
        }
    }

    private void Reconfigure(ClusterImage image, HashSet<ConfigResource> changed)
    {
        var affected = changed.Any(static resource => resource.Type == ConfigResourceType.Broker && resource != BalancingLedger.Resource)
            ? replicas.All
            : changed.SelectMany(resource => image.FindTopic(resource.Name) is { } topic ? replicas.Of(topic.Id) : []);
        foreach (var group in affected.GroupBy(partition => partition.Id.Topic))
        {
            var config = settings.ConfigOf(image, group.Key);
            foreach (var partition in group)
            {
                partition.TellEntity(new ReplicaActor.Configure(config), Self);
            }
        }
    }

    private void AnswerEarly()
    {
        foreach (var request in early.ToList())
        {
            early.Remove(request);
            OnWhenServing(request);
        }
    }

    private void OnWhenServing(EarlyRequest asked)
    {
        var (request, replyTo, version) = asked;
        // Changes of that image may still be on their way into this mailbox, and a replica may wait for the end of one of its name.
        if (heard is null || heard.Version < version || request.Topics.Any(name => heard.FindTopic(name) is { } topic && topic.Partitions.Any(partition =>
            partition.Replicas.Contains(settings.NodeId) && replicas.Find(new TopicIdPartition(topic.Id, partition.Index)) is null)))
        {
            early.Add(asked);
            return;
        }

        var missing = request.Topics.SelectMany(name => heard.FindTopic(name) is { } topic ? replicas.Of(topic.Id) : [])
            .Where(static partition => !partition.IsDecided).ToHashSet();
        if (missing.Count == 0)
        {
            replyTo.Tell(Done.Instance, Self);
        }
        else
        {
            waiting.Add((missing, replyTo));
        }
    }

    private void OnDecided(Partition partition)
    {
        for (var i = waiting.Count - 1; i >= 0; i--)
        {
            waiting[i].Missing.Remove(partition);
            if (waiting[i].Missing.Count == 0)
            {
                waiting[i].ReplyTo.Tell(Done.Instance, Self);
                waiting.RemoveAt(i);
            }
        }
    }

    private void TellAll(object message)
    {
        foreach (var partition in replicas.All)
        {
            partition.Replica.Tell(message, Self);
        }
    }
}
