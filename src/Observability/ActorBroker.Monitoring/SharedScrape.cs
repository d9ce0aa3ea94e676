using System.Diagnostics;

namespace ActorBroker.Monitoring;

/// <summary>Who asks at the same time, or shortly after another, gets the same answer: the node works for one scraper, however many there are. Any thread.</summary>
/// <param name="collect">Makes an answer.</param>
/// <param name="lifetime">How old an answer may be.</param>
internal sealed class SharedScrape(Func<byte[]> collect, TimeSpan lifetime)
{
    private readonly Lock gate = new();
    private Task<byte[]>? current;
    private long startedAt;

    public Task<byte[]> GetAsync()
    {
        lock (gate)
        {
            if (current is null || current.IsFaulted || (current.IsCompleted && Stopwatch.GetElapsedTime(startedAt) >= lifetime))
            {
                startedAt = Stopwatch.GetTimestamp();
                current = Task.Run(collect);
            }

            return current;
        }
    }
}
