using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Platform;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Engine;

/// <summary>
/// Runs actors in the sender's <see cref="WorkChain"/> where there is one, and in .NET's thread pool otherwise.
/// A pool thread runs the queued actors for a millisecond as one <see cref="IoBatch"/>, and then yields: when ten thousand replicas
/// have work at once, heartbeats and requests do not wait behind all of them. Every run passes through a <see cref="Bulkhead"/>.
/// </summary>
public sealed class NearbyExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id), IThreadPoolWorkItem
    {
        private static readonly long BatchTicks = Stopwatch.Frequency / 1000;

        private readonly ConcurrentQueue<IRunnable> turns = new();
        private int isWorkerRequested;

        public override void Execute(IRunnable run)
        {
            if (!TryChain(WorkChain.Replicas, run) && !TryChain(WorkChain.Services, run))
            {
                turns.Enqueue(run);
                RequestWorker();
            }
        }

        void IThreadPoolWorkItem.Execute()
        {
            Interlocked.Exchange(ref isWorkerRequested, 0);
            var deadline = Stopwatch.GetTimestamp() + BatchTicks;
            if (Take() is not { } turn)
            {
                return;
            }

            var bulkhead = Bulkhead.Of(turn);
            using var batch = IoBatch.Begin();
            bulkhead.Run(turn);
            while (Stopwatch.GetTimestamp() < deadline && Take() is { } next)
            {
                // A run and a batch's deferred I/O can each block on a disk, so those of different disks must not wait for each other.
                if (Bulkhead.Of(next) != bulkhead)
                {
                    ThreadPool.UnsafeQueueUserWorkItem(Bulkhead.Guard(next), preferLocal: false);
                    return;
                }

                bulkhead.Run(next);
            }
        }

        public override void Shutdown()
        {
        }

        private static bool TryChain(WorkChain chain, IRunnable run) => chain.IsOpen && chain.TryAdd(Bulkhead.Guard(run));

        /// <summary>The run may block, so the remaining ones must not depend on this thread.</summary>
        private IRunnable? Take()
        {
            if (turns.TryDequeue(out var turn) && !turns.IsEmpty)
            {
                RequestWorker();
            }

            return turn;
        }

        private void RequestWorker()
        {
            if (Interlocked.Exchange(ref isWorkerRequested, 1) == 0)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }
}
