using System.Diagnostics;
using ActorBroker.Links;
using ActorBroker.Model;
using ActorBroker.Platform;
using Akka.Dispatch;

namespace ActorBroker.Engine;

/// <summary>
/// Collects the mailbox runs that a thread causes while it delivers messages, and then executes them on that thread as one
/// <see cref="IoBatch"/>. This saves a wake-up per actor. It applies only to actors whose dispatcher uses <see cref="NearbyExecutor"/>.
/// </summary>
public sealed class NearbyTurns : ILinkRound
{
    /// <summary>Further runs go to the thread pool, which spreads them over the CPUs.</summary>
    private const int MaxRuns = 32;

    /// <summary>After a slow run, the thread uses the pool for this multiple of the run's duration.</summary>
    private const int BackoffFactor = 20;

    /// <summary>A longer run has probably waited for a disk, which must not delay the other actors.</summary>
    private static readonly TimeSpan SlowRun = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    [ThreadStatic]
    private static NearbyTurns? current;

    [ThreadStatic]
    private static NearbyTurns? ofThread;

    private readonly DeferredWork runs = new(MaxRuns);
    private long slowRunEndedAt;
    private TimeSpan backoff;

    /// <summary>Gets the instance of the calling thread.</summary>
    public static NearbyTurns OfThread => ofThread ??= new NearbyTurns();

    /// <summary>Starts collecting mailbox runs on the calling thread, until <see cref="End"/>.</summary>
    public void Begin() => current = Stopwatch.GetElapsedTime(slowRunEndedAt) < backoff ? null : this;

    /// <summary>Executes the collected runs. The runs that these cause go to the thread pool. The caller must not hold a lock.</summary>
    public void End()
    {
        current = null;
        using var batch = IoBatch.Begin();
        try
        {
            while (runs.TryTake(out var run))
            {
                var startedAt = Stopwatch.GetTimestamp();
                run.Execute();
                if (Stopwatch.GetElapsedTime(startedAt) is var duration && duration >= SlowRun)
                {
                    slowRunEndedAt = Stopwatch.GetTimestamp();
                    backoff = TimeSpan.FromTicks(Math.Min(BackoffFactor * duration.Ticks, MaxBackoff.Ticks));
                    break;
                }
            }
        }
        finally
        {
            runs.MoveToThreadPool();
        }
    }

    internal static bool TryOwe(IRunnable turn) => current is { } turns && turns.runs.TryAdd(Bulkhead.Guard(turn));
}
