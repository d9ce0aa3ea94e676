using ActorBroker.Coordination;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>A question to the coordinator on another node, and who waits for the answer.</summary>
/// <param name="Complete">As <see cref="ITransactionPartitions.Ask"/> says.</param>
internal sealed record CoordinatorQuestion(NodeId Coordinator, TransactionPartitions Request, Action<IReadOnlyList<CoordinatorError>> Complete)
{
    public void Refuse() => Complete([.. Request.Partitions.Select(static _ => CoordinatorError.CoordinatorNotAvailable)]);
}

/// <summary>Asks the coordinators on other nodes for the leaders of partitions on this one. Supervision: who waits when it throws is told to come again.</summary>
internal sealed class CoordinatorQuestionActor(TransactionPeers peers) : NodeRequestActor<CoordinatorQuestion>(peers, RequestsAtOnce)
{
    /// <summary>A coordinator answers some questions when the producer's last transaction has ended; other producers do not wait for that.</summary>
    internal const int RequestsAtOnce = 8;

    protected override void PostStop()
    {
        base.PostStop();
        OnFailed(TakeAll());
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case CoordinatorQuestion question:
                Ask(question.Coordinator, question);
                break;
            case CoordinatorVerdicts answer when End(answer.Token) is { } questions:
                Answer(questions, answer.Verdicts);
                break;
            case CoordinatorVerdicts:
                break; // whoever waited was told to come again
            default:
                Unhandled(message);
                break;
        }
    }

    protected override int SizeOf(CoordinatorQuestion item) => item.Request.Partitions.Count;

    protected override object Compose(RequestToken token, IReadOnlyList<CoordinatorQuestion> items) => new AskCoordinator(token, [.. items.Select(static question => question.Request)]);

    protected override void OnFailed(IReadOnlyList<CoordinatorQuestion> items)
    {
        foreach (var question in items)
        {
            question.Refuse();
        }
    }

    private static void Answer(IReadOnlyList<CoordinatorQuestion> questions, IReadOnlyList<CoordinatorError> verdicts)
    {
        var at = 0;
        foreach (var question in questions)
        {
            var count = question.Request.Partitions.Count;
            if (at + count <= verdicts.Count)
            {
                question.Complete([.. verdicts.Skip(at).Take(count)]);
            }
            else
            {
                question.Refuse();
            }

            at += count;
        }
    }
}
