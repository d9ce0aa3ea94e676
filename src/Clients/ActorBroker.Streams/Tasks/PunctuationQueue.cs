using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Streams;

/// <summary>The punctuations of one clock, ordered by due time and then by registration.</summary>
internal sealed class PunctuationQueue
{
    private readonly PriorityQueue<Punctuation, (long DueMs, long Order)> queue = new();
    private long added;

    public long NextDueMs => queue.TryPeek(out _, out var at) ? at.DueMs : long.MaxValue;

    public IDisposable Add(Punctuation punctuation, long dueMs)
    {
        queue.Enqueue(punctuation, (dueMs, added++));
        return punctuation;
    }

    /// <summary>Returns the next due punctuation, and reschedules it. Missed intervals are skipped.</summary>
    public bool TryTake(long nowMs, [NotNullWhen(true)] out Punctuation? due)
    {
        while (queue.TryPeek(out due, out var at) && at.DueMs <= nowMs && at.DueMs < long.MaxValue)
        {
            queue.Dequeue();
            if (!due.IsCancelled)
            {
                queue.Enqueue(due, (Milliseconds.Add(nowMs - ((nowMs - at.DueMs) % due.IntervalMs), due.IntervalMs), at.Order));
                return true;
            }
        }

        return false;
    }
}

/// <summary>A periodic callback of a processor.</summary>
internal sealed record Punctuation(string NodeName, long IntervalMs, Action<long> Callback) : IDisposable
{
    public bool IsCancelled { get; private set; }

    public void Dispose() => IsCancelled = true;
}
