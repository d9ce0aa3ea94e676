using ActorBroker.Engine;
using ActorBroker.Links;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// From the first message for a replica's actor to its end: waiting to hear what the replica is, opening its log, closing it after a failure, removing its files. The one place that says
/// what the replica is to others (<see cref="PartitionStanding"/>), but for a move.
/// </summary>
internal sealed class ReplicaLifetime(RestartState known, LogManager logs, ReplicaSettings settings, IActorContext actor)
{
    private readonly IActorRef self = actor.Self;

    /// <summary>A leader's question that came before the replica manager's word.</summary>
    private FetchStateMessage? early;
    private bool isDeleted;
    private ILogger? logger;

    /// <summary>Null while it is not open.</summary>
    public Replica? Replica { get; private set; }

    /// <summary>Null before the replica manager has said what the replica is.</summary>
    public Partition? Partition => known.Partition;

    private ILogger Logger => logger ??= ActorLogger.Of(actor);

    private PartitionStanding Standing => known.Partition!.Standing;

    public void Start()
    {
        if (Partition is null)
        {
            actor.SetReceiveTimeout(settings.AssignmentTimeout);
        }
    }

    /// <summary>The replica manager says what the replica is; perhaps twice, when the first time, or the answer to it, seemed lost.</summary>
    public void Begin(ReplicaActor.Begin begin, IActorRef manager)
    {
        manager.Tell(new ReplicaActor.Announced(begin.Partition), self);
        if (Partition is not null || isDeleted)
        {
            return;
        }

        actor.SetReceiveTimeout(null);
        known.Begin(begin.Partition, begin.State, manager);
        Publish(Standing with { Replica = self });
        Open();
        if (early is { } question)
        {
            early = null;
            self.Tell(question, ActorRefs.NoSender);
        }
    }

    /// <summary>The controller has changed the partition, or the brokers that hold it.</summary>
    public void Assign(ReplicaActor.Assign assign)
    {
        if (Partition is null || !known.TryAssign(assign.Image, assign.State, assign.Mirror))
        {
            return;
        }

        try
        {
            var led = Replica?.Role == ReplicaRole.Leader;
            Replica?.TakeRole();
            if (!led && Replica?.Role == ReplicaRole.Leader)
            {
                settings.Replication?.Counts.Takeovers.AddSince(assign.At);
                Replica.NoteTakeover();
            }
        }
        catch (IOException e)
        {
            Fail(e);
            if (Replica is not null)
            {
                // The disk is full. Until it has room, the replica is neither leader nor follower of the new epoch.
                actor.RemindAfter(settings.RetryInterval, assign);
            }
        }

        PublishRole(Standing);
    }

    public void RetakeRole()
    {
        if (Replica is not null)
        {
            Assign(new ReplicaActor.Assign(known.Image, known.State, known.Mirror));
        }
    }

    public void Configure(TopicConfig config)
    {
        if (Partition is not null)
        {
            Publish(Standing.With(config));
            Replica?.Configure(ConfigOf(config));
        }
    }

    /// <summary>The disk has room again, perhaps, or the pause after a failure is over.</summary>
    public void Reopen()
    {
        if (Replica is null && Standing.Phase is ReplicaPhase.AwaitingRoom or ReplicaPhase.Restarting)
        {
            Open();
        }
    }

    /// <summary>A replica whose directory failed under another's hands serves nothing any more either.</summary>
    public void OnDirectoryFailed()
    {
        if (Replica is { Log.Directory: { IsOffline: true } directory })
        {
            Fail(new DirectoryOfflineException(directory.Path, directory.Failure));
        }
    }

    /// <summary>After an I/O error the replica stays offline, since the directory is not written any more. A full disk is a state and not a failure: a replica that is open goes on, and
    /// one that could not be opened tries again.</summary>
    public void Fail(Exception error)
    {
        var partition = Partition!;
        if (partition.IsOffline)
        {
            return;
        }

        if (error is not DiskFullException)
        {
            Close(ReplicaPhase.Offline, error.Message);
            ReplicaTrace.Offline(Logger, error, partition.Id, error.Message);
            TellOffline();
        }
        else if (Standing.Phase == ReplicaPhase.Open)
        {
            ReplicaTrace.DiskFull(Logger, partition.Id, error.Message);
        }
        else
        {
            var isNews = Standing.Phase != ReplicaPhase.AwaitingRoom;
            Close(ReplicaPhase.AwaitingRoom, error.Message);
            actor.RemindAfter(settings.RetryInterval, ReplicaActor.Reopen.Instance);
            if (isNews)
            {
                ReplicaTrace.AwaitsRoom(Logger, partition.Id, error.Message);
                known.Manager.Tell(new ReplicaActor.Failed(partition), self);
            }
        }
    }

    /// <summary>The replica is no longer of this node: its files go, and the shard is asked for the end. What comes for a next replica of the name waits there.</summary>
    public void Delete(Partition partition, IActorRef manager)
    {
        End(partition, manager);
        try
        {
            logs.Released.Delete(new TopicIdPartition(partition.TopicId, partition.Id.Partition));
            if (logs.Find(partition.Id) is { Directory.IsOffline: false } log && log.TopicId == partition.TopicId)
            {
                logs.Delete(log);
                settings.Ledger?.Forget(partition.Id);
            }
        }
        catch (IOException e)
        {
            ReplicaTrace.FilesRemain(Logger, e, partition.Id);
        }

        Passivate();
    }

    /// <summary>The topic was deleted or undeleted. The replica with its new name continues with the log.</summary>
    public void Release(Partition partition, IActorRef manager)
    {
        End(partition, manager);
        if (logs.Find(partition.Id) is { } log && log.TopicId == partition.TopicId)
        {
            try
            {
                log = known.IsLogInDoubt ? logs.Reopen(partition.Id, log.Config)! : log;
                log.Flush();
                settings.Ledger?.Forget(partition.Id);
            }
            catch (Exception e) when (e is IOException or CorruptFileException)
            {
                // The successor meets the same error when it claims the log, and reports it.
            }

            logs.Released.Add(log);
        }

        Passivate();
    }

    private void End(Partition partition, IActorRef manager)
    {
        if (Partition is null)
        {
            manager.Tell(new ReplicaActor.Announced(partition), self);
        }
        else
        {
            Close(ReplicaPhase.Stopped, null);
        }

        isDeleted = true;
    }

    /// <summary>Nobody has said what the replica is: the entity goes away again.</summary>
    public void Passivate() => actor.Parent.Tell(known.Passivate, self);

    /// <summary>The actor threw. What it had is closed before the next one starts.</summary>
    public void Crash(Exception reason)
    {
        if (Partition is { IsOffline: false } && !isDeleted)
        {
            if (reason is InvariantViolationException)
            {
                ReplicaTrace.InvariantViolated(Logger, reason, Partition.Id);
            }

            known.IsLogInDoubt |= Replica is not null;
            known.EndBeforeCrash = Replica?.Log.View.LogEndOffset ?? known.EndBeforeCrash;
            Close(ReplicaPhase.Restarting, $"the replica failed: {reason.Message}");
        }
    }

    /// <summary>The next actor opens the log again after a pause, unless there were too many failures.</summary>
    public void Restart(Exception reason)
    {
        if (Partition is not { Standing.Phase: ReplicaPhase.Restarting } partition)
        {
            return;
        }

        if (known.PauseAfterFailure(MonotonicTime.Of(settings.Clocks.Waits), settings.Restarts) is { } pause)
        {
            known.Manager.Tell(new ReplicaActor.Failed(partition), self);
            ReplicaTrace.StartsAgain(Logger, partition.Id, (long)pause.TotalMilliseconds);
            actor.RemindAfter(pause, ReplicaActor.Reopen.Instance);
        }
        else
        {
            Close(ReplicaPhase.Offline, $"the replica failed too often and stays offline until the node is restarted: {reason.Message}");
            ReplicaTrace.FailedTooOften(Logger, partition.Id, settings.Restarts.Limit + 1, settings.Restarts.Window);
            TellOffline();
        }
    }

    /// <summary>The actor has ended.</summary>
    public void Stop()
    {
        if (Partition is not null && !isDeleted)
        {
            Close(ReplicaPhase.Stopped, Standing.Failure ?? "the replica has stopped; check the node's log for an internal error");
        }
        else if (early is { } question)
        {
            RefuseStream(question);
        }
    }

    /// <summary>Answers a message that no open replica takes, and gives its buffers back.</summary>
    public void Refuse(object message)
    {
        switch (message)
        {
            case FetchStateMessage question when Partition is null && !isDeleted:
                early = question;
                break;
            case Append append:
                append.Complete(AppendOutcome.Failed(Standing.Refusal, Standing.Failure));
                break;
            case IReplicaQuestion question:
                question.Refuse(Standing.Refusal, Standing.Failure);
                break;
            case ReplicationMessage replication:
                (replication as PushMessage)?.Payload?.Dispose();
                RefuseStream(replication);
                break;
            case RepairQuestion question:
                settings.Replication?.Streams.Tell(question.Asker, new RepairAnswer(question.Partition, settings.NodeId, question.Attempt, default));
                break;
        }
    }

    private void RefuseStream(ReplicationMessage message)
    {
        if (message is MessageToFollower)
        {
            settings.Replication?.Streams.Tell(message.Stream.Leader, new RefusalMessage(message.Partition, new Refusal(message.Stream, RefusalReason.NoReplica, LeaderEpoch.Unknown)));
        }
    }

    /// <summary>Opens the log, after a crash from its files, and takes up the role that the controller gives.</summary>
    private void Open()
    {
        var partition = Partition!;
        try
        {
            var config = ConfigOf(partition.Config);
            logs.Released.Claim(partition.Id, partition.TopicId, config);
            var log = (known.IsLogInDoubt ? logs.Reopen(partition.Id, config) : null) ?? logs.GetOrCreate(partition.Id, partition.TopicId, config, partition.IsNew);
            known.Leadership.IsLogConfirmed &= !known.IsLogInDoubt || log.View.LogEndOffset >= known.EndBeforeCrash;
            known.IsLogInDoubt = false;
            settings.Ledger?.Track(log, config);
            log.UpdateConfig(config);
            var opened = new Replica(new ReplicaContext(log, logs, settings, known, actor, Fail));
            Replica = opened;
            opened.TakeRole();
            if (Replica == opened)
            {
                partition.Inbox.Open(self);
                PublishRole(Standing with { Phase = ReplicaPhase.Open, Failure = null, Log = log });
                known.Manager.Tell(new ReplicaActor.Opened(partition), self);
                actor.System.EventStream.Publish(new ReplicaActor.Opened(partition));
            }
        }
        catch (LogNameConflictException conflict)
        {
            // The name becomes free when the other topic is deleted, which may already be in progress.
            if (Standing.Failure != conflict.Message)
            {
                ReplicaTrace.NameConflicts(Logger, partition.Id, conflict.Message);
            }

            Close(ReplicaPhase.Restarting, conflict.Message);
            actor.RemindAfter(settings.RetryInterval, ReplicaActor.Reopen.Instance);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CorruptFileException)
        {
            Fail(e);
        }
    }

    /// <summary>Says first that the replica does not serve; then everybody who waits is answered, and whoever comes later.</summary>
    private void Close(ReplicaPhase phase, string? failure)
    {
        Publish(Standing.Closed(phase, failure));
        var replica = Replica;
        Replica = null;
        replica?.Close(AppendOutcome.Failed(ReplicaError.NotLeader, failure));
        foreach (var left in Partition!.Inbox.Close())
        {
            Refuse(left);
        }
    }

    private void TellOffline()
    {
        var failed = new ReplicaActor.Failed(Partition!);
        known.Manager.Tell(failed, self);
        actor.System.EventStream.Publish(failed);
    }

    private void PublishRole(PartitionStanding standing) => Publish(standing with
    {
        Image = known.Image,
        Mirror = known.Mirror,
        Role = Replica?.Role ?? ReplicaRole.None,
        Followers = Replica is { Role: ReplicaRole.Leader } leading ? leading.Leader?.Followers : null,
    });

    private void Publish(PartitionStanding standing) => Partition!.Publish(standing);

    private LogConfig ConfigOf(TopicConfig config) => LogConfigs.From(Partition!.Id.Topic, config, settings);
}
