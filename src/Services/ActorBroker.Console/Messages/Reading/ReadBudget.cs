using ActorBroker.Model;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>How much one request may read. The first record is always allowed, so that everything can be seen in the end.</summary>
/// <param name="maxBytes">Of keys and values.</param>
/// <param name="maxMs">In milliseconds.</param>
internal sealed class ReadBudget(long maxBytes, int maxMs, TimeProvider time)
{
    private readonly long deadline = time.NowMs() + maxMs;

    /// <summary>Gets the time by which the deadline is currently extended.</summary>
    public Func<long>? ExtraMs { get; init; }

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public long BytesLeft => Math.Max(0, maxBytes - Bytes);

    public bool IsUsedUp => (Records > 0 && Bytes >= maxBytes) || time.NowMs() >= deadline + (ExtraMs?.Invoke() ?? 0);

    public void Add(long bytes)
    {
        Records++;
        Bytes += bytes;
    }
}
