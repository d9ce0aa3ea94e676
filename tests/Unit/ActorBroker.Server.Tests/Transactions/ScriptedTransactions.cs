using ActorBroker.Coordination;
using ActorBroker.Coordinators;

namespace ActorBroker.Server.Tests.Transactions;

/// <summary>The coordinators of transactional ids as a test wants them: they know every transaction, unless it says otherwise.</summary>
internal sealed class ScriptedTransactions : ITransactionPartitions
{
    private readonly Lock gate = new();
    private readonly List<TransactionPartitions> asked = [];

    /// <summary>The verdict on all partitions of a request.</summary>
    public Func<TransactionPartitions, CoordinatorError> Verdict { get; set; } = _ => CoordinatorError.None;

    /// <summary>No answer comes before this is done.</summary>
    public Task Ready { get; set; } = Task.CompletedTask;

    public IReadOnlyList<TransactionPartitions> Asked
    {
        get
        {
            lock (gate)
            {
                return [.. asked];
            }
        }
    }

    public void Ask(TransactionPartitions request, Action<IReadOnlyList<CoordinatorError>> complete)
    {
        lock (gate)
        {
            asked.Add(request);
        }

        _ = Ready.ContinueWith(_ => complete([.. request.Partitions.Select(_ => Verdict(request))]), TaskScheduler.Default);
    }
}
