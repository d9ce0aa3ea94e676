using ActorBroker.Platform;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Engine;

/// <summary>Runs Akka.NET's own actors in <see cref="WorkChain.Cluster"/>. A remote message passes five of them.</summary>
internal sealed class ChainExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public const string Hocon = """
        akka.actor.internal-dispatcher.executor = "ActorBroker.Engine.ChainExecutor, ActorBroker.Engine"
        akka.remote.default-remote-dispatcher.executor = "ActorBroker.Engine.ChainExecutor, ActorBroker.Engine"
        """;

    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => WorkChain.Cluster.Schedule(run);

        public override void Shutdown()
        {
        }
    }
}
