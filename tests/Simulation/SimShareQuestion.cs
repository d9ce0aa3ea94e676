using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace Simulation;

/// <summary>From a node to the coordinator of a share partition's state.</summary>
/// <param name="Complete">Takes the answer at the coordinator's node.</param>
public sealed record AskShareState(string Id, ShareStateRequest Request, Action<ShareStateReply> Complete);

/// <summary>Asks the coordinator of a share partition's state until there is an answer, also where it moves meanwhile, as the program's <c>ShareStates</c> does.</summary>
/// <param name="onReply">Called once, if the node lives so long.</param>
public sealed class SimShareQuestion(World world, SimNode node, SharePartitionKey key, ShareStateRequest request, Action<ShareStateReply> onReply)
{
    private const int TimeoutMs = 300;
    private const int PauseMs = 30;
    private const int PatienceMs = 3_000;

    private readonly string id = key.ToString();
    private readonly long since = world.Now;

    /// <summary>Counts the attempts; answers to earlier ones come too late.</summary>
    private int attempt;

    public void Ask()
    {
        var current = ++attempt;
        if (world.Now - since >= PatienceMs)
        {
            onReply(new ShareStateReply(CoordinatorError.CoordinatorNotAvailable));
            return;
        }

        var leader = node.Image.FindTopic(world.ShareStateLaws.Topic)?.Partitions[CoordinatorTopics.PartitionOf(id)].Leader ?? NodeId.None;
        if (leader != NodeId.None)
        {
            world.Network.Send(node.Id, leader, new AskShareState(id, request, node.AnswerFrom<ShareStateReply>(leader, reply => OnReply(current, reply))));
        }

        node.Later(leader == NodeId.None ? PauseMs : TimeoutMs, () => AskAgain(current));
    }

    /// <summary>Has the states of a share group's partitions made, and tells the group.</summary>
    public static void Begin(World world, SimNode node, SimTask<GroupRecord, GroupReply> order)
    {
        var task = (BeginShareStates)order.Task;
        var (begun, left) = (new List<TopicIdPartition>(), task.Partitions.Count);
        foreach (var partition in task.Partitions)
        {
            var (key, request) = (new SharePartitionKey(task.GroupId, partition), new ShareStateRequest.Initialize(default, task.StateEpoch, Offset.Unknown));
            if (world.Faults.IsActive && world.Chance(0.3))
            {
                // Who does not hear the answer asks again, when members may have read on.
                node.Later(world.Between(500, 5_000), new SimShareQuestion(world, node, key, request, static _ => { }).Ask);
            }

            new SimShareQuestion(world, node, key, request, reply =>
            {
                if (reply.Error is CoordinatorError.None or CoordinatorError.FencedStateEpoch)
                {
                    begun.Add(partition);
                }

                if (--left == 0 && order.Owner.IsActive)
                {
                    order.Owner.Step(new ShareStatesBegun(PartitionSet.Of(begun)));
                }
            }).Ask();
        }
    }

    private void OnReply(int answered, ShareStateReply reply)
    {
        if (answered != attempt)
        {
            return;
        }

        var next = ++attempt;
        if (reply.Error is CoordinatorError.CoordinatorNotAvailable or CoordinatorError.NotCoordinator or CoordinatorError.CoordinatorLoadInProgress)
        {
            node.Later(PauseMs, () => AskAgain(next));
        }
        else
        {
            onReply(reply);
        }
    }

    private void AskAgain(int last)
    {
        if (last == attempt)
        {
            Ask();
        }
    }
}
