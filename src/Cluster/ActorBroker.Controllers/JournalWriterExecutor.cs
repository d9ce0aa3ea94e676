using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Controllers;

/// <summary>
/// Runs the journal's writer on a dedicated thread that exits when it is idle. The thread of a pinned dispatcher is stopped through
/// the scheduler, and would outlive an actor system whose scheduler stops first.
/// </summary>
internal sealed class JournalWriterExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(2);

        private readonly Queue<IRunnable> runs = new();
        private bool hasThread;

        public override void Execute(IRunnable run)
        {
            lock (runs)
            {
                runs.Enqueue(run);
                Monitor.Pulse(runs);
                if (!hasThread)
                {
                    new Thread(RunAll) { IsBackground = true, Name = "journal-writer" }.UnsafeStart();
                    hasThread = true;
                }
            }
        }

        public override void Shutdown()
        {
        }

        private void RunAll()
        {
            while (TakeNext() is { } run)
            {
                run.Run();
            }
        }

        private IRunnable? TakeNext()
        {
            lock (runs)
            {
                if (runs.Count == 0)
                {
                    Monitor.Wait(runs, IdleTimeout);
                }

                hasThread = runs.TryDequeue(out var run);
                return run;
            }
        }
    }
}
