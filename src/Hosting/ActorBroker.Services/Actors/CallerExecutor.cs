using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Services.Actors;

/// <summary>Runs actors in the thread pool, or on the thread of a sender that has nothing else to do, which saves a wake-up.</summary>
internal sealed class CallerExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    [ThreadStatic]
    private static bool isOffered;

    [ThreadStatic]
    private static IRunnable? taken;

    /// <summary>Sends a message, and runs its receiver if that was idle.</summary>
    public static void TellAndRun(IActorRef actor, object message)
    {
        isOffered = true;
        actor.Tell(message, ActorRefs.NoSender);
        isOffered = false;
        var run = taken;
        taken = null;
        run?.Run();
    }

    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            if (isOffered)
            {
                isOffered = false;
                taken = run;
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);
            }
        }

        public override void Shutdown()
        {
        }
    }
}
