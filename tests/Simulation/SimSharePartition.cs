using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace Simulation;

/// <summary>What a member of the share group wants of a partition's leader.</summary>
public abstract record ShareCall(TopicIdPartition Partition, string MemberId)
{
    /// <param name="Complete">Takes what the member has from now on; null when this node does not lead the partition.</param>
    public sealed record Acquire(TopicIdPartition Partition, string MemberId, int MaxRecords, Action<IReadOnlyList<AcquiredRecords>?> Complete) : ShareCall(Partition, MemberId);

    /// <param name="Complete">Takes whether all of it counts.</param>
    public sealed record Acknowledge(TopicIdPartition Partition, string MemberId, IReadOnlyList<Acknowledgement> Records, Action<bool> Complete) : ShareCall(Partition, MemberId);

    /// <summary>The member is gone.</summary>
    public sealed record Release(TopicIdPartition Partition, string MemberId) : ShareCall(Partition, MemberId);

    public void Refuse()
    {
        (this as Acquire)?.Complete(null);
        (this as Acknowledge)?.Complete(false);
    }
}

/// <summary>The partitions that a node leads, as the share group reads them: each from when somebody asks for it.</summary>
public sealed class SimShares(World world, SimNode node)
{
    private readonly Dictionary<TopicIdPartition, SimSharePartition> running = [];

    public void Receive(ShareCall call)
    {
        if (!running.TryGetValue(call.Partition, out var partition))
        {
            if (node.ReplicaOf(call.Partition) is not { IsLeading: true } replica)
            {
                call.Refuse();
                return;
            }

            partition = running[call.Partition] = new SimSharePartition(world, node, call.Partition, replica.LeaderEpoch);
            partition.Start();
        }

        partition.Receive(call);
    }

    public SimSharePartition? Find(TopicIdPartition partition) => running.GetValueOrDefault(partition);

    public void Remove(SimSharePartition partition) => running.Remove(partition.Partition);
}

/// <summary>
/// One partition for the share group on the node that leads it: gives the program's <see cref="SharePartition"/> a log, a clock and the way to its state, as <c>SharePartitionActor</c> does.
/// </summary>
public sealed class SimSharePartition(World world, SimNode node, TopicIdPartition partition, LeaderEpoch epoch)
{
    /// <summary>The log gives so many records at once.</summary>
    private const int ReadRecords = 80;

    public static readonly SharePartitionSettings Settings = new() { LockDurationMs = 1_000, DeliveryCountLimit = 4, MaxRecordLocks = 400 };

    private readonly SharePartitionKey key = new(SimConsumers.Sharing, partition);
    private readonly List<ShareCall> early = [];
    private List<ShareCall.Acknowledge> unwritten = [];
    private List<ShareCall.Acknowledge> inWrite = [];
    private int stateEpoch;
    private bool isWatching;
    private bool isWriting;
    private bool isEnded;

    public TopicIdPartition Partition => partition;

    public LeaderEpoch Epoch => epoch;

    /// <summary>Null until its state is read.</summary>
    public SharePartition? Core { get; private set; }

    private SimReplica? Leader => !isEnded && node.ReplicaOf(partition) is { IsLeading: true } replica && replica.LeaderEpoch == epoch ? replica : null;

    public void Start() => new SimShareQuestion(world, node, key, new ShareStateRequest.Read(default, epoch), OnLoaded).Ask();

    public void Receive(ShareCall call)
    {
        if (Leader is not { } leader)
        {
            call.Refuse();
            End();
        }
        else if (Core is null)
        {
            early.Add(call);
        }
        else
        {
            On(Core, leader, call);
        }
    }

    private void OnLoaded(ShareStateReply reply)
    {
        if (reply is not { Error: CoordinatorError.None, State: { } state } || Leader is not { } leader)
        {
            End();
            return;
        }

        stateEpoch = state.StateEpoch;
        var isNew = state.StartOffset == Offset.Unknown;
        Core = new SharePartition(isNew ? new Offset(leader.Log.Start) : state.StartOffset, state.Batches, Settings, node.Now);
        world.Trace($"node {node.Id} shares partition {partition.Partition} in epoch {epoch} from {Core.StartOffset}{(isNew ? ", where it begins" : "")}");
        if (isNew)
        {
            Core.MarkStart();
        }

        foreach (var call in early)
        {
            On(Core, leader, call);
        }

        early.Clear();
    }

    private void On(SharePartition core, SimReplica leader, ShareCall call)
    {
        switch (call)
        {
            case ShareCall.Acquire acquire:
                acquire.Complete(Acquire(core, leader, acquire));
                break;
            case ShareCall.Acknowledge acknowledge:
                Acknowledge(core, acknowledge);
                break;
            case ShareCall.Release release:
                core.Release(release.MemberId, node.Now);
                world.SharingLaws.OnReleased(this, release.MemberId);
                break;
        }

        Store(core);
    }

    private IReadOnlyList<AcquiredRecords> Acquire(SharePartition core, SimReplica leader, ShareCall.Acquire wanted)
    {
        core.DropBelow(new Offset(leader.Log.Start));
        world.SharingLaws.OnLogStart(this, leader.Log.Start);
        var first = core.FindNext(node.Now);
        var end = Offset.Min(leader.HighWatermark, first + ReadRecords);
        if (!core.CanAcquire(node.Now) || first >= end || leader.Log.IsDamaged(first, end))
        {
            return [];
        }

        var batches = Enumerable.Range(0, (int)(end - first)).Select(index => new LogBatch(first + index, first + index)).ToList();
        var acquired = core.Acquire(new AcquireRequest(wanted.MemberId, wanted.MaxRecords, wanted.MaxRecords), batches, node.Now);
        world.SharingLaws.OnAcquired(this, wanted.MemberId, acquired, node.Now);
        if (!isWatching)
        {
            Watch(core);
        }

        return acquired;
    }

    private void Acknowledge(SharePartition core, ShareCall.Acknowledge acknowledge)
    {
        var result = core.Acknowledge(acknowledge.MemberId, acknowledge.Records, node.Now);
        if (result is AcknowledgeResult.Done or AcknowledgeResult.AwaitsWrite)
        {
            world.SharingLaws.OnAcknowledging(this, acknowledge, node.Now);
        }

        if (result == AcknowledgeResult.AwaitsWrite)
        {
            unwritten.Add(acknowledge);
        }
        else
        {
            acknowledge.Complete(result == AcknowledgeResult.Done);
        }
    }

    /// <summary>Writes what has changed, unless a write is under way: then it goes with the next one.</summary>
    private void Store(SharePartition core)
    {
        if (!isEnded && core.BeginWrite() is { } change)
        {
            (inWrite, unwritten, isWriting) = (unwritten, inWrite, true);
            var write = new ShareStateRequest.Write(default, stateEpoch, epoch, change.StartOffset, change.DeliveryCompleteCount, change.Batches);
            new SimShareQuestion(world, node, key, write, reply => OnStored(core, reply)).Ask();
            world.Faults.OnCoordinatorStep(node);
            if (world.Faults.IsStraggler(0.05))
            {
                node.Later(world.Between(200, 3_000), new SimShareQuestion(world, node, key, write, _ => RestartIfIdle()).Ask);
            }
        }
    }

    /// <summary>Reloads the stored state before a later write can repair what a stale one did to it.</summary>
    private void RestartIfIdle()
    {
        if (!isWriting)
        {
            End();
        }
    }

    private void OnStored(SharePartition core, ShareStateReply reply)
    {
        if (isEnded)
        {
            return;
        }

        isWriting = false;
        var isStored = reply.Error == CoordinatorError.None;
        core.EndWrite(isStored, node.Now);
        foreach (var acknowledge in inWrite)
        {
            world.SharingLaws.OnAcknowledged(this, acknowledge, isStored);
            acknowledge.Complete(isStored);
        }

        inWrite.Clear();
        if (isStored || reply.Error == CoordinatorError.CoordinatorNotAvailable)
        {
            Store(core);
        }
        else
        {
            End();
        }
    }

    /// <summary>Takes back what members have had for too long, and looks again when the next lock ends.</summary>
    private void Watch(SharePartition core)
    {
        var now = node.Now;
        var next = core.Expire(now);
        world.SharingLaws.OnExpired(this, core, now);
        isWatching = next is not null;
        if (next is { } at)
        {
            node.Later(Math.Max(1, at - now), () =>
            {
                if (!isEnded)
                {
                    Watch(core);
                    Store(core);
                }
            });
        }
    }

    private void End()
    {
        if (isEnded)
        {
            return;
        }

        isEnded = true;
        node.Shares.Remove(this);
        foreach (var call in early.Concat(inWrite).Concat(unwritten))
        {
            call.Refuse();
        }
    }
}
