using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Engine;

/// <summary>Runs Akka.NET's own actors, which do no disk I/O, in an <see cref="ActorChain"/>.</summary>
internal sealed class ChainExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public const string Hocon = """
        akka.actor.internal-dispatcher.executor = "ActorBroker.Engine.ChainExecutor, ActorBroker.Engine"
        akka.remote.default-remote-dispatcher.executor = "ActorBroker.Engine.ChainExecutor, ActorBroker.Engine"
        """;

    private static readonly TimeSpan RescueInterval = TimeSpan.FromMilliseconds(50);

    public override ExecutorService Produce(string id)
    {
        var rescue = new Akka.Actor.Cancelable(Prerequisites.Scheduler);
        Prerequisites.Scheduler.Advanced.ScheduleRepeatedly(RescueInterval, RescueInterval, new Rescue(), rescue);
        return new Service(id, rescue);
    }

    private sealed class Rescue : IRunnable, IQuietTick
    {
        public TimeSpan QuietInterval { get; } = TimeSpan.FromMilliseconds(200);

        public void Run() => ActorChain.RescueOverdue();

        public void Execute() => Run();
    }

    private sealed class Service(string id, Akka.Actor.ICancelable rescue) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => ActorChain.Schedule(run);

        public override void Shutdown() => rescue.Cancel();
    }
}
