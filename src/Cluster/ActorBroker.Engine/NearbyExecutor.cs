using System.Collections.Concurrent;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Engine;

/// <summary>
/// Runs actors on the thread that gathers turns (<see cref="NearbyTurns"/>) where there is one, and in .NET's thread pool otherwise. Only a few turns stand in the pool's
/// queue at a time: when ten thousand replicas have work at once, heartbeats and requests wait behind those few, not behind all.
/// Every run passes through a <see cref="Bulkhead"/>.
/// </summary>
public sealed class NearbyExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id), IThreadPoolWorkItem
    {
        /// <summary>Turns that run are not counted: one that waits for a disk keeps no other from its thread.</summary>
        private static readonly int MostQueued = 2 * Environment.ProcessorCount;

        private readonly ConcurrentQueue<IRunnable> turns = new();
        private int waiting;

        public override void Execute(IRunnable run)
        {
            if (NearbyTurns.TryOwe(run))
            {
                return;
            }

            turns.Enqueue(run);
            if (Interlocked.Increment(ref waiting) <= MostQueued)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }

        void IThreadPoolWorkItem.Execute()
        {
            if (Interlocked.Decrement(ref waiting) >= MostQueued)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }

            if (turns.TryDequeue(out var turn))
            {
                Bulkhead.Of(turn).Run(turn);
            }
        }

        public override void Shutdown()
        {
        }
    }
}
