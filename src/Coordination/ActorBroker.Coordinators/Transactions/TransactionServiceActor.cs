using ActorBroker.Coordination;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>
/// Answers all nodes, this one too, about transactions: writes ends into the partitions that are led here, and asks the coordinators that are here. One partition whose followers are slow does not hold up the
/// others: what takes longer is answered with <see cref="EndOutcome.NotWritten"/>, and who asks again hears of the write that is under way.
/// Supervision: what it forgets when it restarts is written a second time, which changes nothing.
/// </summary>
/// <param name="write">Writes one end into one partition.</param>
/// <param name="coordinators">Those of this node.</param>
internal sealed class TransactionServiceActor(Func<TransactionEnd, TopicPartition, Task<ReplicaError>> write, ITransactionPartitions coordinators, TimeProvider time) : UntypedActor
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ForgetInterval = TimeSpan.FromMinutes(1);

    /// <summary>Writes of which nobody has heard yet how they ended.</summary>
    private readonly Dictionary<Mark, Task<ReplicaError>> writes = [];
    private bool isForgetting;

    private sealed record Mark(ProducerIdentity Producer, bool IsCommit, int CoordinatorEpoch, TopicPartition Partition);

    private sealed record Answer(RequestToken Token, IReadOnlyList<Mark> Marks, IActorRef Asker);

    /// <summary>Whoever asked for them may be gone.</summary>
    private sealed record ForgetEnded
    {
        public static ForgetEnded Instance { get; } = new();
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MetadataChanged changed:
                // A new topic of the same name has none of them. And who went on to another leader does not ask here again: its next end, which may look the same, must not pass for written.
                if (changed.Events.Any(static change => change is TopicDeleted or TopicRenamed or PartitionChanged { Leader: not null }))
                {
                    writes.Clear();
                }

                break;
            case WriteEnds request:
                OnWriteEnds(request);
                break;
            case Answer answer:
                answer.Asker.Tell(new EndsWritten(answer.Token, [.. answer.Marks.Select(TakeOutcome)]), Self);
                break;
            case AskCoordinator request:
                Task.WhenAll(request.Requests.Select(AskAsync))
                    .PipeTo(Sender, Self, verdicts => new CoordinatorVerdicts(request.Token, [.. verdicts.SelectMany(static verdict => verdict)]));
                break;
            case ForgetEnded:
                OnForgetEnded();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnWriteEnds(WriteEnds request)
    {
        var marks = new List<Mark>();
        foreach (var end in request.Ends)
        {
            foreach (var partition in end.Partitions)
            {
                var mark = new Mark(end.Producer, end.IsCommit, end.CoordinatorEpoch, partition);
                marks.Add(mark);
                if (!writes.ContainsKey(mark))
                {
                    writes.Add(mark, write(end, partition));
                }
            }
        }

        var answer = new Answer(request.Token, marks, Sender);
        Task.WhenAny(Task.WhenAll(marks.Select(mark => writes[mark])), Task.Delay(Patience, time)).PipeTo(Self, Self, _ => answer);
        if (!isForgetting)
        {
            isForgetting = true;
            Context.RemindAfter(ForgetInterval, ForgetEnded.Instance);
        }
    }

    private EndOutcome TakeOutcome(Mark mark)
    {
        if (!writes.TryGetValue(mark, out var written) || !written.IsCompletedSuccessfully)
        {
            return EndOutcome.NotWritten;
        }

        writes.Remove(mark);
        return written.Result switch
        {
            // A mirror has no local transaction to end.
            ReplicaError.None or ReplicaError.ReadOnlyMirror => EndOutcome.Written,
            ReplicaError.InvalidProducerEpoch or ReplicaError.TransactionCoordinatorFenced => EndOutcome.Fenced,
            _ => EndOutcome.NotWritten,
        };
    }

    private void OnForgetEnded()
    {
        foreach (var mark in writes.Where(static entry => entry.Value.IsCompleted).Select(static entry => entry.Key).ToList())
        {
            writes.Remove(mark);
        }

        isForgetting = writes.Count > 0;
        if (isForgetting)
        {
            Context.RemindAfter(ForgetInterval, ForgetEnded.Instance);
        }
    }

    private Task<IReadOnlyList<CoordinatorError>> AskAsync(TransactionPartitions request)
    {
        var answer = new TaskCompletionSource<IReadOnlyList<CoordinatorError>>(TaskCreationOptions.RunContinuationsAsynchronously);
        coordinators.Ask(request, answer.SetResult);
        return answer.Task;
    }
}
