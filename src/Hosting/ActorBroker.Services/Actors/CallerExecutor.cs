using ActorBroker.Platform;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Services.Actors;

/// <summary>Runs actors in their sender's <see cref="WorkChain"/>, which saves a wake-up, or else in the thread pool.</summary>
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
        using var chain = WorkChain.Services.Begin();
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
                WorkChain.Services.Schedule(run);
            }
        }

        public override void Shutdown()
        {
        }
    }
}
