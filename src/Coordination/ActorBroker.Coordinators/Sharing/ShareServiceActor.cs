using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>To the node that coordinates the state of a share partition. Answered with a <see cref="ShareStateReply"/>.</summary>
internal sealed record AskShareState(SharePartitionKey Key, ShareStateRequest Request);

/// <summary>To a partition's leader: where does it end for consumers? Answered with <see cref="PartitionEnd"/>.</summary>
internal sealed record AskPartitionEnd(TopicIdPartition Partition);

/// <summary>Unknown when the node does not serve the partition.</summary>
internal sealed record PartitionEnd(Offset HighWatermark);

/// <summary>Answers other nodes about share groups, and takes their dead letters. Supervision: it keeps nothing; who is not answered asks again.</summary>
internal sealed class ShareServiceActor(ShareStateCoordinators coordinators, LocalPartitions partitions) : UntypedActor
{
    private readonly ArrivingBatches arriving = new();

    protected override void OnReceive(object message)
    {
        var asker = Sender;
        switch (message)
        {
            case AskShareState(var key, var request):
                coordinators.Send<ShareStateReply>(key.ToString(), request with { Token = CoordinatorCall.NextToken() }, reply => asker.Tell(reply, ActorRefs.NoSender));
                break;
            case AskPartitionEnd(var partition):
                Sender.Tell(new PartitionEnd(KnownEnd.Of(partitions.Find(partition))), Self);
                break;
            case AppendDeadLetters part:
                if (arriving.Add(part) is { } batch)
                {
                    DeadLetterAppend.RunAsync(partitions, part.Partition, batch).PipeTo(asker, Self, static error => new DeadLettersAppended(error));
                }

                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
