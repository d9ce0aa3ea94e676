using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Membership;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace ActorBroker.FaultHarness;

/// <summary>The actor system of a node: behind the guard of the cluster port, as a broker's.</summary>
internal static class NodeSystem
{
    public static ActorSystem Create(NodeId node, Config config)
    {
        config = config.WithFallback(ConfigurationFactory.ParseString(BootstrapSerializer.Hocon));

        // The scheduler, the transport and the executor are a broker's, so that these nodes send pulses and become quiet too.
        var required = ConfigurationFactory.ParseString(string.Join('\n', RemotingHocon.Text, HeapScheduler.Hocon));
        var guarded = TransportChoice.AddTo(required.WithFallback(config))
            .WithFallback(ConfigurationFactory.ParseString(ChainExecutor.Hocon))
            .WithFallback(ConfigurationFactory.ParseString(RemotingHocon.Defaults));
        return ActorSystem.Create("faults", ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(guarded), new PeerSetup(node, "faults", "cookie")));
    }
}
