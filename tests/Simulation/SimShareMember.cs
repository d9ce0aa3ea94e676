using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace Simulation;

/// <summary>A member of the share group (KIP-932): it takes records from partitions' leaders, and accepts, gives back, rejects or keeps them; or forgets them, as one that is gone.</summary>
public sealed class SimShareMember(World world, string groupId, int number) : SimMember(world, groupId, number, instance: null)
{
    private const int LeaveEpoch = -1;
    private const int HeartbeatMs = 400;
    private const int PatienceMs = 600;

    /// <summary>What it has, and from whom.</summary>
    private readonly List<(TopicIdPartition Partition, NodeId Leader, AcquiredRecords Records)> held = [];

    private int epoch;
    private long heartbeatAt;

    /// <summary>Counts what it asks of leaders; only the answer to the last one counts.</summary>
    private int asked;
    private bool isAwaiting;

    public override bool IsSettled => epoch > 0;

    public override string ToString() => $"sharing {base.ToString()}, epoch {epoch}, {held.Count} to acknowledge";

    protected override void Go()
    {
        if (epoch == 0 || World.Now - heartbeatAt >= HeartbeatMs)
        {
            Heartbeat();
        }

        if (isAwaiting)
        {
            return;
        }

        if (held.Count > 0)
        {
            Acknowledge();
        }
        else if (Owned.Count > 0)
        {
            Acquire(new TopicIdPartition(Client.TopicId, Owned[World.Random.Next(Owned.Count)]));
        }
    }

    protected override void Leave()
    {
        Send(new ShareGroupRequest.MemberHeartbeat(World.Consumers.NewToken(), MemberId, LeaveEpoch, null, null, "", ""), static _ => { });
        foreach (var (partition, leader, _) in held)
        {
            World.Network.FromClient(leader, new ShareCall.Release(partition, MemberId));
        }
    }

    private void Heartbeat()
    {
        if (MemberId.Length == 0)
        {
            MemberId = World.NewGuid().ToString();
        }

        heartbeatAt = World.Now;
        var request = new ShareGroupRequest.MemberHeartbeat(World.Consumers.NewToken(), MemberId, epoch, null, epoch == 0 || World.Chance(0.1) ? [Client.TopicName] : null, $"c{Number}", "h");
        Ask<ShareGroupReply.MemberHeartbeat>(request, PatienceMs, reply =>
        {
            switch (reply.Error)
            {
                case CoordinatorError.None:
                    epoch = reply.MemberEpoch;
                    Owned = reply.Assignment is { } assigned ? [.. assigned[Client.TopicId]] : Owned;
                    break;
                case CoordinatorError.UnknownMemberId or CoordinatorError.FencedMemberEpoch or CoordinatorError.GroupIdNotFound:
                    (epoch, Owned) = (0, []);
                    break;
                case CoordinatorError.NotCoordinator or CoordinatorError.CoordinatorNotAvailable:
                    LoseCoordinator();
                    break;
            }
        });
    }

    private void Acquire(TopicIdPartition partition)
    {
        var leader = World.Nodes[World.Random.Next(World.Nodes.Length)].Image.FindTopic(partition.TopicId)?.Partitions[partition.Partition].Leader ?? NodeId.None;
        if (leader != NodeId.None)
        {
            Await<IReadOnlyList<AcquiredRecords>?>(
                leader,
                complete => new ShareCall.Acquire(partition, MemberId, World.Between(10, 80), complete),
                acquired => held.AddRange((acquired ?? []).Select(records => (partition, leader, records))));
        }
    }

    /// <summary>Says something of all that it has from one leader, or of a part of it.</summary>
    private void Acknowledge()
    {
        var (partition, leader, _) = held[0];
        var records = held.Where(one => one.Partition == partition && one.Leader == leader).Select(static one => one.Records).OrderBy(static one => one.First).ToList();
        var isRenewing = World.Chance(0.05);
        if (!isRenewing)
        {
            held.RemoveAll(one => one.Partition == partition && one.Leader == leader);
        }

        Await<bool>(leader, complete => new ShareCall.Acknowledge(partition, MemberId, [.. records.Select(one => isRenewing ? new Acknowledgement(one.First, one.Last, [AcknowledgeType.Renew]) : Judge(one))], complete), isTaken =>
        {
            if (isTaken && !isRenewing)
            {
                World.Progress.Note(ApiFamily.ShareAcknowledge, GroupId);
            }

            if (isRenewing && !isTaken)
            {
                held.RemoveAll(one => one.Partition == partition && one.Leader == leader);
            }
        });
    }

    private Acknowledgement Judge(AcquiredRecords records) => World.Chance(0.6)
        ? new Acknowledgement(records.First, records.Last, [AcknowledgeType.Accept])
        : new Acknowledgement(records.First, records.Last, [.. Enumerable.Range(0, (int)(records.Last - records.First) + 1).Select(_ => World.Random.Next(10) switch
        {
            0 or 1 => AcknowledgeType.Release,
            2 => AcknowledgeType.Reject,
            _ => AcknowledgeType.Accept,
        })]);

    private void Await<T>(NodeId leader, Func<Action<T>, ShareCall> call, Action<T> take)
    {
        var number = ++asked;
        isAwaiting = true;
        World.Network.FromClient(leader, call(answer => World.Network.ToClient(() =>
        {
            if (number == asked && isAwaiting && !IsOver)
            {
                isAwaiting = false;
                take(answer);
            }
        })));
        World.At(PatienceMs, () => isAwaiting &= number != asked);
    }
}
