namespace ActorBroker.Schemas;

/// <summary>One CPU time limit for all the parsing and checking that a request causes. Not for concurrent use.</summary>
internal sealed class SchemaRequestBudget
{
    private const int MaxMilliseconds = 600;

    [ThreadStatic]
    private static SchemaRequestBudget? current;

    private TimeSpan remaining = TimeSpan.FromMilliseconds(MaxMilliseconds);
    private TimeSpan started;
    private long checkedAtMs;
    private bool isExhausted;

    /// <summary>The budget whose <see cref="Run"/> is executing on this thread.</summary>
    public static SchemaRequestBudget? Current => current;

    private TimeSpan Elapsed => new(Math.Max(0, (ThreadWorkClock.Now - started).Ticks));

    /// <summary>Charges a synchronous operation to this budget. Calls add up, and may run on different threads.</summary>
    /// <exception cref="FormatException">A schema operation found the budget exhausted.</exception>
    public T Run<T>(Func<T> operation)
    {
        var outer = current;
        if (outer == this)
        {
            return operation();
        }

        (current, started) = (this, ThreadWorkClock.Now);
        try
        {
            return operation();
        }
        finally
        {
            remaining -= Elapsed;
            current = outer;
        }
    }

    /// <summary>Reading the CPU clock is a system call, so it is read once per tick of the coarse clock.</summary>
    public void Check(long nowMs)
    {
        isExhausted |= nowMs != checkedAtMs && Elapsed > remaining;
        if (isExhausted)
        {
            throw new FormatException($"it is too complex to process within {MaxMilliseconds} ms of CPU time; simplify or split it");
        }

        checkedAtMs = nowMs;
    }
}
