using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Replicas.Hosting;

/// <summary>Begins and ends replicas as entities, and begins those again that stopped without being told so.</summary>
public sealed partial class ReplicaManagerActor
{
    /// <summary>How often replicas that have not answered are told again to begin.</summary>
    private static readonly TimeSpan ReminderInterval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<IActorRef, Partition> byActor = [];

    /// <summary>Told to begin, and not heard of since.</summary>
    private readonly HashSet<Partition> unanswered = [];

    /// <summary>Replicas whose files are being removed: one of the same name may begin only after that.</summary>
    private readonly HashSet<Partition> stopping = [];
    private readonly HashSet<TopicPartition> stoppingNames = [];

    /// <summary>Replicas that are releasing their logs: the one with the topic's new name may begin only after that.</summary>
    private readonly HashSet<TopicIdPartition> renaming = [];
    private IActorRef region = ActorRefs.Nobody;
    private bool hasRegionEnded;

    /// <summary>Nothing begins any more, and replicas hear no news: the node leaves the cluster, or was expelled from it.</summary>
    private bool HasEnded => hasRegionEnded || Context.System.IsLeaving();

    private sealed record BeginAgain(Partition Partition);

    private sealed record RemindUnanswered
    {
        public static RemindUnanswered Instance { get; } = new();
    }

    private void StartHosting()
    {
        region = settings.Region
            ?? Context.ActorOf(ActorProps.Of(() => new LocalShard(_ => ReplicaActor.Props(logs, settings, LocalShard.Passivate.Instance))), "hosted");
        Context.Watch(region);
        foreach (var partition in partitions.All)
        {
            // Of a replica manager that failed: a shard of its own has ended with it.
            partition.Region = region;
        }

        Timers.StartPeriodicTimer(nameof(RemindUnanswered), RemindUnanswered.Instance, ReminderInterval);
    }

    private void Begin(Partition partition, PartitionState state)
    {
        unanswered.Add(partition);
        partition.TellEntity(new ReplicaActor.Begin(partition, state), Self);
    }

    private void Assign(Partition partition, ClusterImage image, PartitionImage assigned)
    {
        var mirror = MirrorAssignment.From(image, partition.TopicId, assigned.Index);
        partition.TellEntity(new ReplicaActor.Assign(assigned, PartitionStates.From(image, assigned), mirror), Self);
        partition.ExpectResignation(assigned);
        ReportIfUnclean(partition, assigned);
    }

    /// <summary>A single replica is elected in this way after every power failure, so it is not reported.</summary>
    private void ReportIfUnclean(Partition partition, PartitionImage assigned)
    {
        if (assigned is { LeaderRecoveryState: LeaderRecoveryState.Recovering, Replicas.Length: > 1 } && assigned.Leader == settings.NodeId)
        {
            settings.OnUncleanElection?.Invoke(partition.Id, assigned.LeaderEpoch.Value);
        }
    }

    private void OnAnnounced(Partition partition)
    {
        unanswered.Remove(partition);
        if (byActor.TryAdd(Sender, partition))
        {
            Context.Watch(Sender);
        }
    }

    private void OnRemindUnanswered()
    {
        foreach (var partition in unanswered.ToList())
        {
            OnBeginAgain(partition);
        }
    }

    /// <summary>The same task again. A replica that has it only answers.</summary>
    private void OnBeginAgain(Partition partition)
    {
        unanswered.Remove(partition);
        var id = new TopicIdPartition(partition.TopicId, partition.Id.Partition);
        if (!HasEnded && replicas.Find(id) == partition && heard?.FindTopic(id.TopicId) is { } topic)
        {
            var state = PartitionStates.From(heard, topic.Partitions[id.Partition]);
            Begin(partition, state);
            Assign(partition, heard, topic.Partitions[id.Partition]);
        }
    }

    private void StopAll(TopicId topic)
    {
        foreach (var partition in replicas.Of(topic))
        {
            Stop(partition);
        }
    }

    private void StopRenamed(ClusterImage image, TopicId id)
    {
        foreach (var partition in replicas.Of(id))
        {
            if (image.FindTopic(id) is { } topic && topic.Name != partition.Id.Topic)
            {
                Stop(partition, keepsLog: true);
            }
        }
    }

    /// <summary>Replicas that a replica manager before this one began, and that are of other nodes now, or of none.</summary>
    private void StopForgotten(ClusterImage image)
    {
        foreach (var partition in partitions.All.ToList())
        {
            var id = new TopicIdPartition(partition.TopicId, partition.Id.Partition);
            if (image.FindTopic(partition.TopicId) is not { } topic || !topic.Partitions[id.Partition].Replicas.Contains(settings.NodeId))
            {
                Stop(partition);
            }
            else if (topic.Name != partition.Id.Topic)
            {
                Stop(partition, keepsLog: true);
            }
        }
    }

    /// <summary>Ends a replica, and removes its files unless its topic only has another name.</summary>
    private void Stop(Partition partition, bool keepsLog = false)
    {
        if (keepsLog)
        {
            renaming.Add(new TopicIdPartition(partition.TopicId, partition.Id.Partition));
        }

        replicas.Remove(partition);
        unanswered.Remove(partition);
        stopping.Add(partition);
        stoppingNames.Add(partition.Id);
        partitions.Remove(partition);
        partition.TellEntity(keepsLog ? new ReplicaActor.Release(partition) : new ReplicaActor.Delete(partition), Self);
        partition.ExpectResignation(null);
        OnDecided(partition);
    }

    private void OnTerminated(IActorRef ended)
    {
        if (ended.Equals(region))
        {
            hasRegionEnded = settings.Region is not null
                ? true
                : throw new InvalidOperationException("the shard of this node's replicas has terminated");
        }
        else if (byActor.Remove(ended, out var partition))
        {
            OnEnded(partition);
        }
    }

    private void OnEnded(Partition partition)
    {
        if (stopping.Remove(partition))
        {
            BeginRenamed(partition);
            BeginNext(partition.Id);
            return;
        }

        // Its shard failed, or somebody killed it.
        OnDecided(partition);
        if (!HasEnded)
        {
            Timers.StartSingleTimer(partition, new BeginAgain(partition), settings.Restarts.LongestPause);
        }
    }

    /// <summary>Continues with a released log under its topic's current name. The topic may have been purged or moved meanwhile.</summary>
    private void BeginRenamed(Partition ended)
    {
        var id = new TopicIdPartition(ended.TopicId, ended.Id.Partition);
        if (!renaming.Remove(id) || HasEnded || heard is null)
        {
            return;
        }

        // A replica whose actor had failed has not released its log.
        if (logs.Find(ended.Id) is { } log && log.TopicId == id.TopicId)
        {
            logs.Released.Add(log);
        }

        if (heard.FindTopic(id.TopicId) is { } topic && IsAssigned(topic, id.Partition))
        {
            StartIfHere(heard, topic, topic.Partitions[id.Partition], isNew: false);
            AnswerEarly();
            return;
        }

        try
        {
            logs.Released.Delete(id);
        }
        catch (IOException e)
        {
            ReplicaTrace.FilesRemain(ActorLogger.Of(Context), e, ended.Id);
        }
    }

    /// <summary>The files are away: a partition of the same name, a new topic's or the same one that came back, is a new replica.</summary>
    private void BeginNext(TopicPartition name)
    {
        stoppingNames.Remove(name);
        // Not by a newer image: its changes are still to come, one after the other.
        if (!HasEnded && heard?.FindTopic(name.Topic) is { } again && name.Partition < again.Partitions.Count)
        {
            StartIfHere(heard, again, again.Partitions[name.Partition], isNew: true);
            AnswerEarly();
        }
    }
}
