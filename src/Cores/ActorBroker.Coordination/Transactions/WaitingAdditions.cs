using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Coordination.Transactions;

/// <summary>Requests to add partitions that came while the id had something else to write, or its last transaction was still ending. Each waits for a short time only.</summary>
internal sealed class WaitingAdditions
{
    private readonly Queue<(TransactionRequest.AddPartitions Request, long UntilMs)> waiting = new();

    public bool IsEmpty => waiting.Count == 0;

    /// <summary>When the next one has waited for long enough; null when there is none.</summary>
    public long? NextMs => waiting.TryPeek(out var next) ? next.UntilMs : null;

    public void Add(TransactionRequest.AddPartitions request, long untilMs) => waiting.Enqueue((request, untilMs));

    /// <summary>One that has waited for long enough.</summary>
    public bool TryTakeLate(long nowMs, [NotNullWhen(true)] out TransactionRequest.AddPartitions? request)
    {
        request = NextMs <= nowMs ? waiting.Dequeue().Request : null;
        return request is not null;
    }

    public IReadOnlyList<TransactionRequest.AddPartitions> TakeAll()
    {
        TransactionRequest.AddPartitions[] all = [.. waiting.Select(static entry => entry.Request)];
        waiting.Clear();
        return all;
    }
}
