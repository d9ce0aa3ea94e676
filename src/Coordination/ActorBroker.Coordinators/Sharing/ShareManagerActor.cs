using ActorBroker.Coordination.Sharing;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>For one share partition: a request, or news.</summary>
internal sealed record TellShare(SharePartitionKey Key, object Message);

/// <summary>Nobody of the group reads from this node any more.</summary>
internal sealed record LeaveGroup(string GroupId);

/// <summary>Which partitions members of a group read here, and how many records of each they have.</summary>
internal sealed record CountGroup(string GroupId, TaskCompletionSource<IReadOnlyList<(SharePartitionKey Key, CountAcquired Count)>> Asked);

/// <summary>
/// Starts a <see cref="SharePartitionActor"/> for each partition and group when a member first asks for it, and ends those of partitions that this node leads no longer.
/// Supervision: one that fails ends by itself, after it has refused all that it was asked.
/// </summary>
internal sealed class ShareManagerActor(LocalPartitions partitions, SharePartitionParts parts) : UntypedActor
{
    private readonly Dictionary<SharePartitionKey, IActorRef> running = [];
    private long incarnations;

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TellShare(var key, var told):
                Tell(key, told);
                break;
            case SharePartitionEnded ended:
                Forget(ended.Key, ended.Owner);
                ended.Owner.Tell(PoisonPill.Instance, Self);
                break;
            case CountGroup count:
                count.Asked.SetResult(AskAll(count.GroupId));
                break;
            case LeaveGroup(var groupId):
                TellAll(key => key.GroupId == groupId, LeaveShare.Instance);
                break;
            case MetadataChanged changed
                when changed.Events.Any(static change => change is PartitionChanged or TopicDeleted or TopicRenamed):
                TellAll(static _ => true, CheckLeadership.Instance);
                break;
            case MetadataChanged:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Tell(SharePartitionKey key, object message)
    {
        if (running.TryGetValue(key, out var owner))
        {
            owner.Tell(message, Self);
        }
        else if (message is CountAcquired count)
        {
            count.Reply(0);
        }
        else if (message is ISharePartitionRequest request)
        {
            if (partitions.Find(key.Partition) is not { IsServing: true } partition)
            {
                request.Refuse(ShareError.NotLeader);
                return;
            }

            var epoch = partition.LeaderEpoch;
            owner = Context.ActorOf(ActorProps.Of(() => new SharePartitionActor(key, partition, epoch, parts)), $"{Uri.EscapeDataString(key.ToString())}.{++incarnations}");
            running.Add(key, owner);
            owner.Tell(message, Self);
        }
    }

    private List<(SharePartitionKey Key, CountAcquired Count)> AskAll(string groupId)
    {
        var asked = running.Keys.Where(key => key.GroupId == groupId).Select(static key => (key, new CountAcquired())).ToList();
        asked.ForEach(one => Tell(one.key, one.Item2));
        return asked;
    }

    private void TellAll(Func<SharePartitionKey, bool> isMeant, object message)
    {
        foreach (var (_, owner) in running.Where(entry => isMeant(entry.Key)))
        {
            owner.Tell(message, Self);
        }
    }

    private void Forget(SharePartitionKey key, IActorRef owner)
    {
        if (running.TryGetValue(key, out var current) && current.Equals(owner))
        {
            running.Remove(key);
        }
    }
}
