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

    [ThreadStatic]
    private static NearbyTurns? current;

    [ThreadStatic]
    private static NearbyTurns? ofThread;

    private readonly DeferredWork runs = new(MaxRuns);
    private readonly InlineBackoff backoff = new(slowMs: 5);

    /// <summary>Gets the instance of the calling thread.</summary>
    public static NearbyTurns OfThread => ofThread ??= new NearbyTurns();

    /// <summary>Starts collecting mailbox runs on the calling thread, until <see cref="End"/>.</summary>
    public void Begin() => current = backoff.IsActive ? null : this;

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
                if (backoff.StartIfSlow(startedAt))
                {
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
