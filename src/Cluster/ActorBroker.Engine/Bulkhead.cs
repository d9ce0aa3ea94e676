using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Model;
using ActorBroker.Platform;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorBroker.Engine;

/// <summary>
/// Limits the concurrent mailbox runs of the actors that depend on one resource, such as a log directory. If the resource hangs,
/// further runs wait here without a thread, and the actors of other resources continue. Applies only to <see cref="NearbyExecutor"/>.
/// </summary>
internal sealed class Bulkhead : IThreadPoolWorkItem
{
    /// <summary>High enough to be reached only by runs that block.</summary>
    public static readonly int MaxRuns = Math.Max(16, 2 * Environment.ProcessorCount);

    private static readonly ConditionalWeakTable<object, Bulkhead> ByResource = [];
    private static readonly Bulkhead Unassigned = new();

    private readonly ConcurrentQueue<IRunnable> waiting = new();

    /// <summary>The runs that are in progress or waiting.</summary>
    private int runs;

    /// <summary>Makes the future runs of a local actor count toward the resource's limit.</summary>
    public static void Assign(IActorRef actor, object resource)
    {
        if (actor is ActorRefWithCell { Underlying: ActorCell { Mailbox.MessageQueue: RingQueue queue } })
        {
            queue.Bulkhead = ByResource.GetOrCreateValue(resource);
        }
    }

    /// <summary>Returns the bulkhead of the run's actor. The actors without a resource share one.</summary>
    public static Bulkhead Of(IRunnable run) =>
        run is Mailbox { MessageQueue: RingQueue { Bulkhead: { } assigned } } ? assigned : Unassigned;

    /// <summary>Returns a work item that passes the run through its bulkhead.</summary>
    public static IThreadPoolWorkItem Guard(IRunnable run) => new GuardedRun(run);

    /// <summary>Executes the run on the calling thread or, at the limit, in the thread pool once another run has ended.</summary>
    public void Run(IRunnable run)
    {
        if (Interlocked.Increment(ref runs) <= MaxRuns)
        {
            RunAdmitted(run);
        }
        else
        {
            waiting.Enqueue(run);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        // A run is counted just before it is queued.
        IRunnable? run;
        for (var spin = default(SpinWait); !waiting.TryDequeue(out run);)
        {
            spin.SpinOnce();
        }

        RunAdmitted(run);
    }

    private void RunAdmitted(IRunnable run)
    {
        try
        {
            using var blocking = BlockingScope.Begin();
            run.Run();
        }
        finally
        {
            if (Interlocked.Decrement(ref runs) >= MaxRuns)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }

    private sealed class GuardedRun(IRunnable run) : IThreadPoolWorkItem
    {
        public void Execute() => Of(run).Run(run);
    }
}
