using System.Collections.Immutable;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>An answer on its way to the process that waits for it.</summary>
public sealed record Reply(int Life, Action Take);

/// <summary>One node: its disk outlives its process. As the program, it takes up replicas only when its image holds its own registration.</summary>
public sealed class SimNode(World world, NodeId id)
{
    private readonly Dictionary<TopicIdPartition, SimReplica> replicas = [];
    private readonly Dictionary<TopicIdPartition, SimLog> logs = [];
    private readonly Dictionary<TopicIdPartition, LeaderMemory> memories = [];
    private readonly List<Action> held = [];
    private readonly Dictionary<long, Action<ControllerReply>> asked = [];
    private readonly List<Guid> trackedIncarnations = [];
    private readonly List<string> truncated = [];
    private Guid disk = world.NewGuid();
    private Guid incarnation;
    private BrokerEpoch epoch;
    private BrokerEpoch stoppedFrom = new(-1);
    private long askNumber;
    private long registeredAsk;
    private bool leaves;
    private long ahead;

    public NodeId Id { get; } = id;

    public SimJournal Journal { get; private set; } = null!;

    internal SimHealth Health => field ??= new SimHealth(world, this);

    public SimController? Controller { get; private set; }

    public ClusterImage Image { get; private set; } = World.NoImage;

    /// <summary>Gets whether the node syncs its logs before it acknowledges.</summary>
    public bool Syncs => world.Shape.GroupCommit != (Id.Value == world.Shape.OtherModeNode);

    /// <summary>Gets whether the node has lost records in a way that its next registration must reveal.</summary>
    public bool HasEvidentLoss { get; private set; }

    public bool IsLeaving => leaves;

    public bool IsUp => Life > 0;

    public bool IsPaused { get; private set; }

    /// <summary>Whether nothing can be appended to the logs of its replicas.</summary>
    public bool IsDiskFull { get; set; }

    /// <summary>Whether every flush takes long.</summary>
    public bool IsDiskSlow { get; set; }

    /// <summary>Whether the process has been told of its registration.</summary>
    public bool IsRegistered => IsUp && epoch.Value >= 0;

    /// <summary>The clock never goes back, but may go too far at once.</summary>
    public MonotonicTime Now => MonotonicTime.Zero + WallClockMs;

    /// <summary>What coordinators take for the time: as <c>SteadyClock</c>, it does not go back either.</summary>
    public long WallClockMs => world.Now + ahead;

    /// <summary>Counts the starts; 0 while the process does not run.</summary>
    public int Life { get; private set; }

    public IReadOnlyDictionary<TopicIdPartition, SimReplica> Replicas => replicas;

    public IReadOnlyDictionary<TopicIdPartition, SimLog> Logs => logs;

    /// <summary>The groups whose partitions this node leads.</summary>
    public SimCoordinators<GroupRecord, GroupReply> Groups { get; private set; } = null!;

    public SimCoordinators<TransactionRecord, TransactionReply> Transactions { get; private set; } = null!;

    public SimCoordinators<ShareStateRecord, ShareStateReply> ShareStates { get; private set; } = null!;

    /// <summary>The partitions that this node leads and the share group reads.</summary>
    public SimShares Shares { get; private set; } = null!;

    private int Lives { get; set; }

    private bool IsVoter => world.Voters.Contains(Id);

    public void Start()
    {
        if (IsUp)
        {
            return;
        }

        Life = ++Lives;
        incarnation = world.NewGuid();
        trackedIncarnations.Add(incarnation);
        epoch = new BrokerEpoch(-1);
        leaves = false;
        Health.OnStart();
        Image = World.NoImage;
        Groups = new(world, this, world.GroupLaws, task => SimShareQuestion.Begin(world, this, task));
        ShareStates = new(world, this, world.ShareStateLaws, static _ => { });
        Shares = new SimShares(world, this);
        Transactions = new(world, this, world.TransactionLaws, task => new SimTransactionEnd(world, this, task).Begin());
        if (IsVoter)
        {
            Journal ??= new SimJournal(world, this);
            Journal.Start();
        }

        world.Trace($"node {Id} starts");
        Later(world.Between(1, 100), Beat);
        Later(world.Between(1, 100), Tick);
    }

    public void Kill(bool losesPower)
    {
        world.Trace($"node {Id} {(losesPower ? "loses power" : "is killed")}");
        // The same system is still up: nothing that was written is lost.
        stoppedFrom = losesPower ? new BrokerEpoch(-1) : epoch.Value >= 0 ? epoch : stoppedFrom;
        HasEvidentLoss |= losesPower && !Syncs;
        End();
        Journal?.Stop(losesPower);
        foreach (var log in logs.Values)
        {
            if (losesPower && log.Flushed < log.End)
            {
                log.TruncateTo(new Offset(world.Random.NextInt64(log.Flushed, log.End + 1)));
            }
        }

        foreach (var other in world.Nodes.Where(other => other.IsUp && world.Chance(0.8)))
        {
            other.Later(world.Between(1, 60), () => other.OnBroken(Id));
        }
    }

    public void LoseDisk()
    {
        world.Trace($"node {Id} has lost its disk");
        HasEvidentLoss = true;
        logs.Clear();
        trackedIncarnations.Clear();
        disk = world.NewGuid();
        Journal?.Lose();
        stoppedFrom = new BrokerEpoch(-1);
    }

    /// <summary>The next recovery finds that the logs end too early.</summary>
    public void LoseTails()
    {
        world.Trace($"node {Id} has lost synced records");
        HasEvidentLoss = true;
        foreach (var (partition, log) in logs)
        {
            log.TruncateTo(new Offset(world.Random.NextInt64(log.Start, log.End + 1)));
            truncated.Add($"{Image.FindTopic(partition.TopicId)!.Name}-{partition.Partition}");
        }
    }

    /// <summary>Copies the directory, except the journal. The returned action puts the copy in its place while the node is down.</summary>
    public Action TakeSnapshot()
    {
        var copies = logs.ToDictionary(static log => log.Key, static log => log.Value.Copy());
        var (tracked, lost, diskThen) = (trackedIncarnations.ToList(), truncated.ToList(), disk);
        var registration = IsRegistered ? epoch : stoppedFrom;
        return () =>
        {
            logs.Clear();
            foreach (var (partition, copy) in copies)
            {
                logs[partition] = copy.Copy();
            }

            trackedIncarnations.Clear();
            trackedIncarnations.AddRange(tracked);
            truncated.Clear();
            truncated.AddRange(lost);
            (disk, stoppedFrom, HasEvidentLoss) = (diskThen, registration, false);
        };
    }

    /// <summary>The durability ledger and the file with the broker epoch cannot be read.</summary>
    public void ForgetIncarnations()
    {
        trackedIncarnations.Clear();
        stoppedFrom = new BrokerEpoch(-1);
    }

    public void Leave() => leaves = IsUp;

    /// <summary>How long the next flush takes.</summary>
    public int FlushMs() => Health.RemainingHangMs
        + (IsDiskSlow || (world.Faults.IsActive && world.Chance(0.02)) ? world.Between(20, 800) : world.Between(1, 10));

    /// <summary>The clock goes forward.</summary>
    public void Jump(long byMs) => ahead += byMs;

    /// <summary>Whether the image has the registration of this very process.</summary>
    public bool IsIn(ClusterImage image) => IsUp && image.Brokers.GetValueOrDefault(Id) is { IsActive: true } broker && broker.IncarnationId == incarnation;

    public bool IsIncarnation(Guid id) => IsUp && id == incarnation;

    /// <summary>Takes back <see cref="Leave"/>, by another start where the node has gone too far.</summary>
    public void Stay()
    {
        if (leaves)
        {
            Stop();
        }
    }

    public void Pause() => IsPaused = IsUp;

    public void Resume()
    {
        IsPaused = false;
        var due = held.ToArray();
        held.Clear();
        Array.ForEach(due, action => action());
    }

    /// <summary>Does something after a while, if this process still runs; a paused one does it when it is resumed.</summary>
    public void Later(long delayMs, Action action)
    {
        var life = Life;
        world.At(delayMs, () =>
        {
            // What a node still did in the step in which it stopped has no future.
            if (!IsUp || Life != life)
            {
                return;
            }

            if (IsPaused)
            {
                held.Add(() => Later(0, action));
            }
            else
            {
                action();
            }
        });
    }

    public void StartController()
    {
        Controller = new SimController(world, this);
        world.Trace($"node {Id} tries to be the controller");
        Controller.Start();
    }

    public void EndController(SimController controller)
    {
        if (Controller == controller)
        {
            Controller = null;
        }
    }

    public void Receive(NodeId from, object message)
    {
        if (!IsUp)
        {
            return;
        }

        if (IsPaused)
        {
            var life = Life;
            held.Add(() =>
            {
                if (Life == life)
                {
                    Receive(from, message);
                }
            });
            return;
        }

        switch (message)
        {
            case JournalRequest request:
                Journal?.Receive(from, request);
                break;
            case JournalReply reply:
                Controller?.Receive(reply);
                break;
            case Ask ask:
                Controller?.Receive(from, ask);
                break;
            case Answer answer when asked.Remove(answer.Number, out var take):
                take(answer.Reply);
                break;
            case WantImage:
                Controller?.SendImage(from);
                break;
            case WholeImage whole when whole.Image.Version > Image.Version:
                Take(whole.Image);
                break;
            case Delta delta when delta.From == Image.Version:
                Take(delta.After);
                break;
            case Delta delta when delta.From > Image.Version:
                world.Network.Send(Id, from, new WantImage());
                break;
            case Produce produce:
                ReplicaOf(produce.Partition)?.Append(produce.Id, LeaderEpoch.Unknown, static _ => { });
                break;
            case SimCall<GroupReply> call:
                Groups.Receive(call);
                break;
            case SimCall<TransactionReply> call:
                Transactions.Receive(call);
                break;
            case AskShareState ask:
                ShareStates.Receive(new(ask.Id, ask.Request with { Token = world.NewToken() }, ask.Complete));
                break;
            case ShareCall call:
                Shares.Receive(call);
                break;
            case TransactionalProduce produce:
                new SimTransactionalAppend(world, this, produce).Begin();
                break;
            case WriteEnd end:
                OnWriteEnd(end);
                break;
            case Reply reply when reply.Life == Life:
                reply.Take();
                break;
            case DeleteRecords delete:
                ReplicaOf(delete.Partition)?.OnDelete(delete.Before);
                break;
            case IReplicaMessage toReplica:
                OnReplicaMessage(from, toReplica);
                break;
        }
    }

    /// <summary>Asks the controller. The answer may never come.</summary>
    public void AskController(ControllerCommand command, Action<ControllerReply> answer)
    {
        asked[++askNumber] = answer;
        world.Network.Send(Id, world.ControllerHint, new Ask(askNumber, command), ordered: true);
    }

    /// <summary>What another node calls with its answer: that comes over the network, perhaps twice, and counts while this process runs.</summary>
    public Action<T> AnswerFrom<T>(NodeId other, Action<T> take)
    {
        var life = Life;
        return answer => world.Network.Send(other, Id, new Reply(life, () => take(answer)));
    }

    /// <summary>A replica throws: it ends, and starts again from its log after a pause.</summary>
    public void CrashReplica(TopicIdPartition partition)
    {
        if (IsUp && replicas.Remove(partition, out var replica))
        {
            world.Trace($"replica {partition.Partition}@{Id} starts again");
            replica.Close();
            world.Checks.OnReplicaCrashed(partition, replica.LeaderEpoch);
            Later(world.Between(100, 1_000), () => Open(partition));
        }
    }

    /// <summary>Returns whether the process knows that its log has every committed record.</summary>
    public bool HasConfirmed(TopicIdPartition partition) => memories.GetValueOrDefault(partition) is { IsLogConfirmed: true };

    public SimReplica? ReplicaOf(TopicIdPartition partition) => replicas.GetValueOrDefault(partition);

    private void End()
    {
        Life = 0;
        IsPaused = false;
        held.Clear();
        asked.Clear();
        replicas.Clear();
        memories.Clear();
        Controller = null;
    }

    private void Stop()
    {
        world.Trace($"node {Id} stops in order");
        foreach (var (partition, log) in logs)
        {
            log.HighWatermark = replicas.GetValueOrDefault(partition)?.HighWatermark.Value ?? log.HighWatermark;
            log.NoteFlushed(log.End);
        }

        stoppedFrom = epoch.Value >= 0 ? epoch : stoppedFrom;
        End();
        Journal?.Stop(losesPower: false);
    }

    private void Beat()
    {
        Later(100, Beat);
        if (epoch.Value < 0)
        {
            if (world.Now - registeredAsk < 300)
            {
                return;
            }

            registeredAsk = world.Now;
            var command = new RegisterBroker(Id, incarnation, [new BrokerEndpoint("PLAINTEXT", "node", 9092)], null) 
            {
                PreviousEpoch = stoppedFrom,
                LogDirs = [disk],
                TrackedIncarnations = [.. trackedIncarnations],
                UnsyncedTopics = Syncs ? [] : ["*"],
                TruncatedPartitions = [.. truncated],
                Features = world.Shape.DeletesTopic ? Feature.Ranges : [],
            };
            AskController(command, reply => epoch = ((BrokerRegistration)reply).Epoch);
            return;
        }

        truncated.Clear();
        HasEvidentLoss = false;
        var heartbeat = new BrokerHeartbeat(Id, epoch, Image.Version, WantFence: false, WantShutdown: leaves, OfflineDirs: [])
        {
            IsFull = IsDiskFull,
            Health = Health.CreateReport(),
        };
        var sentAt = world.Now;
        AskController(heartbeat, reply => OnHeartbeat((BrokerHeartbeatReply)reply, world.Now - sentAt));
    }

    private void OnHeartbeat(BrokerHeartbeatReply reply, long roundTripMs)
    {
        Health.OnResponse(reply.Health, roundTripMs);
        if (!reply.Verdict.IsOk)
        {
            epoch = new BrokerEpoch(-1);
        }
        else if (reply.ShouldShutdown && leaves)
        {
            Stop();
        }
    }

    private void Tick()
    {
        Later(50, Tick);
        foreach (var replica in replicas.Values.ToList())
        {
            replica.Tick();
        }
    }

    private void Take(ClusterImage image)
    {
        // A replica restarts when its topic gets another name, and keeps only its log.
        foreach (var renamed in memories.Keys.Where(key => Image.TopicNames[key.TopicId] != image.TopicNames[key.TopicId]).ToList())
        {
            replicas.Remove(renamed);
            memories.Remove(renamed);
        }

        Image = image;
        if (image.Brokers.GetValueOrDefault(Id)?.IncarnationId != incarnation)
        {
            return;
        }

        foreach (var (topic, partition) in image.Topics.Values.SelectMany(static topic => topic.Partitions, static (topic, partition) => (topic, partition)))
        {
            var key = new TopicIdPartition(topic.Id, partition.Index);
            if (partition.Replicas.Contains(Id))
            {
                Assign(key, StateOf(image, partition));
            }
            else
            {
                replicas.Remove(key);
                memories.Remove(key);
                logs.Remove(key);
            }
        }

        Groups.OnImage();
        Transactions.OnImage();
        ShareStates.OnImage();
    }

    private void Assign(TopicIdPartition partition, PartitionState state)
    {
        if (!memories.TryGetValue(partition, out var memory))
        {
            memories[partition] = new LeaderMemory(state);
            Open(partition);
            return;
        }

        memory.Take(state);
        ReplicaOf(partition)?.TakeRole();
    }

    private void Open(TopicIdPartition partition)
    {
        if (memories.TryGetValue(partition, out var memory) && !replicas.ContainsKey(partition))
        {
            if (!logs.TryGetValue(partition, out var log))
            {
                logs[partition] = log = new SimLog();
            }

            var replica = replicas[partition] = new SimReplica(world, this, partition, log, memory);
            replica.TakeRole();
        }
    }

    internal static PartitionState StateOf(ClusterImage image, PartitionImage partition) => new(
        partition.LeaderEpoch,
        partition.Epoch,
        partition.Leader,
        [.. partition.Replicas.Select(node => new ReplicaInfo(node, image.Brokers[node].Epoch, image.Brokers[node].Fenced))],
        partition.Isr)
    {
        Eligible = partition.Elr,
        IsUnclean = partition.LeaderRecoveryState == LeaderRecoveryState.Recovering,
    };

    private void OnReplicaMessage(NodeId from, IReplicaMessage message)
    {
        if (ReplicaOf(message.Partition) is { } replica)
        {
            replica.Receive(from, message);
        }
        else if (message.Stream is { } stream && stream.Follower == Id)
        {
            var refusal = new Refusal(stream, RefusalReason.NoReplica, LeaderEpoch.Unknown);
            world.Network.Send(Id, from, new ToReplica<Refusal>(message.Partition, refusal, stream));
        }
    }

    private void OnWriteEnd(WriteEnd end)
    {
        if (ReplicaOf(end.Partition)?.Producers is { } producers)
        {
            producers.Append(end.Record, end.Complete);
        }
        else
        {
            end.Complete(WriteOutcome.NotLeader);
        }
    }

    private void OnBroken(NodeId other)
    {
        foreach (var replica in replicas.Values)
        {
            replica.OnBroken(other);
        }

        if (world.Chance(0.5) && Image.Brokers.GetValueOrDefault(other) is { } broker)
        {
            AskController(new FenceBroker(other, broker.Epoch, "its stream broke"), static _ => { });
        }
    }
}
