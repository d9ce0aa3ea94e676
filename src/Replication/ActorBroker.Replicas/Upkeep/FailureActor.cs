using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;
using Akka.Actor;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>
/// Tells the controller of replicas that failed here, so that others lead and nobody waits for them (KIP-112): those of a log directory that went offline, and
/// those that could not be opened. It compares what failed with the image until the image agrees: nothing is lost with a message or a controller.
/// While a disk is full, it also reports the followers that cannot be opened there, and triggers retention.
/// Supervision: restarted; it finds what failed again in the partitions.
/// </summary>
public sealed class FailureActor : HandlerActor, IWithTimers
{
    /// <summary>Akka.NET's Self is only there while the actor handles a message.</summary>
    private readonly IActorRef self = Context.Self;
    private readonly BrokerIdentity identity;
    private readonly ClusterState cluster;
    private readonly IActorRef controller;
    private readonly LocalPartitions partitions;
    private readonly LogManager logs;
    private readonly HashSet<Partition> failed = [];
    private bool isAsking;

    public FailureActor(BrokerIdentity identity, ClusterState cluster, IActorRef controller, LocalPartitions partitions, LogManager logs)
    {
        this.identity = identity;
        this.cluster = cluster;
        this.controller = controller;
        this.partitions = partitions;
        this.logs = logs;
        Receive<DirectoryState>(OnOffline);
        Receive<ReplicaActor.Failed>(failure => OnFailed(failure.Partition));
        Receive<MetadataChanged>(_ => Compare());
        Receive<Retry>(_ => Compare());
        Receive<Answer>(OnAnswer);
        Receive<CheckSpace>(_ => OnCheckSpace());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>How long the controller may take for an answer.</summary>
    public TimeSpan ControllerTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>When the image is looked at again while it counts on replicas that failed.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromSeconds(1);

    private sealed record CheckSpace;

    private sealed record Answer(Verdict? Verdict);

    private sealed record Retry
    {
        public static Retry Instance { get; } = new();
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaActor.Failed));
        Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));
        foreach (var directory in logs.Directories)
        {
            directory.State.WentOffline += Tell;
            directory.State.RoomChanged += OnRoomChanged;
        }

        foreach (var partition in partitions.All.Where(partition => partition.IsOffline))
        {
            failed.Add(partition);
        }

        OnCheckSpace();
    }

    protected override void PostStop()
    {
        foreach (var directory in logs.Directories)
        {
            directory.State.WentOffline -= Tell;
            directory.State.RoomChanged -= OnRoomChanged;
        }
    }

    /// <summary>On the thread that met the error.</summary>
    private void Tell(DirectoryState directory, Exception error) => self.Tell(directory, ActorRefs.NoSender);

    private void OnRoomChanged() => self.Tell(new CheckSpace(), ActorRefs.NoSender);

    private void OnCheckSpace()
    {
        var full = logs.Directories.Where(static directory => directory.State.IsFull).Select(static directory => directory.Path).ToList();
        if (full.Count > 0)
        {
            Timers.StartSingleTimer(nameof(CheckSpace), new CheckSpace(), RetryInterval);
            failed.UnionWith(partitions.All.Where(IsFollowerWithoutSpace));
            foreach (var partition in partitions.All.Where(partition => partition.DataDirectory is { } path && full.Contains(path)))
            {
                partition.Replica.Tell(ReplicaActor.Maintain.Instance, Self);
            }
        }

        Compare();
    }

    /// <summary>A leader is not reported: the controller moves it if it can, and would not elect it again otherwise.</summary>
    private bool IsFollowerWithoutSpace(Partition partition) =>
        partition.Standing.Phase == ReplicaPhase.AwaitingRoom
        && cluster.Image.FindTopic(partition.TopicId)?.Partitions[partition.Id.Partition].Leader is { } leader
        && leader != identity.Id && leader != NodeId.None;

    private void OnOffline(DirectoryState directory)
    {
        foreach (var partition in partitions.All)
        {
            partition.Replica.Tell(ReplicaActor.DirectoryFailed.Instance, Self);
        }
    }

    private void OnFailed(Partition partition)
    {
        // A replica that waits for room on a full disk is opened when there is some.
        if (partition.IsOffline)
        {
            failed.Add(partition);
            Compare();
        }
    }

    private void Compare()
    {
        failed.RemoveWhere(partition => !(partition.IsOffline || IsFollowerWithoutSpace(partition))
            || partitions.Find(partition.Id.Topic, partition.Id.Partition) != partition);
        if (isAsking || failed.Count == 0 || cluster.Image.Brokers.GetValueOrDefault(identity.Id) is not { } broker || broker.IncarnationId != identity.IncarnationId)
        {
            return;
        }

        ImmutableArray<TopicIdPartition> counted = [.. failed.Select(Named).Where(IsCounted)];
        if (!counted.IsEmpty)
        {
            isAsking = true;
            controller.Ask<VerdictReply>(new FailReplicas(identity.Id, broker.Epoch, counted), ControllerTimeout)
                .PipeTo(Self, Self, reply => new Answer(reply.Verdict), _ => new Answer(null));
        }
    }

    private void OnAnswer(Answer answer)
    {
        isAsking = false;
        if (answer.Verdict is not { IsOk: true })
        {
            ReplicaTrace.FailuresNotTold(ActorLogger.Of(Context), failed.Count, answer.Verdict?.Message ?? "it did not respond");
        }

        // The answer may be here before the image that shows it.
        Timers.StartSingleTimer(nameof(Retry), Retry.Instance, RetryInterval);
    }

    private static TopicIdPartition Named(Partition partition) => new(partition.TopicId, partition.Id.Partition);

    /// <summary>Whether the image counts on the replica.</summary>
    private bool IsCounted(TopicIdPartition id) =>
        cluster.Image.FindTopic(id.TopicId) is { } topic
        && topic.Partitions[id.Partition] is var partition
        && (partition.Leader == identity.Id || partition.Isr.Contains(identity.Id));
}
