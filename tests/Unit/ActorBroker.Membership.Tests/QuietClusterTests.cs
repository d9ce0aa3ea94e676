using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Membership.Downing;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.DistributedData;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Tests;

public sealed class QuietClusterTests
{
    [Fact]
    public void Akka_has_every_tick_that_is_slowed_down() => Assert.All(
        QuietCluster.SlowedTicks,
        name => Assert.NotNull(typeof(AkkaCluster).Assembly.GetType(name) ?? typeof(DistributedData).Assembly.GetType(name)));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Members_sleep_until_one_of_them_fails()
    {
        var ports = FreePorts.Some(2);
        using var survivor = Start(ports, 0);
        using var other = Start(ports, 1);
        var cluster = AkkaCluster.Get(survivor);
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(TimeSpan.FromMinutes(1));
        await AkkaCluster.Get(other).JoinAsync(cluster.SelfAddress).WaitAsync(TimeSpan.FromMinutes(1));
        await Eventually.Holds(() => survivor.IsQuiet() && other.IsQuiet(), "both members are quiet");

        await other.Terminate();

        await Eventually.Holds(() => cluster.State.Unreachable.Count == 1, "the failed member is unreachable");
        Assert.False(survivor.IsQuiet());
    }

    private static ActorSystem Start(int[] ports, int index)
    {
        var config = ConfigurationFactory.ParseString($$"""
            {{HeapScheduler.Hocon}}
            {{GossipMailbox.Hocon}}
            akka {
              loglevel = OFF
              actor.provider = cluster
              remote.use-passive-connections = off
              remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{ports[index]}} }
              cluster.roles = [controller, node-{{index + 1}}]
              cluster.gossip-interval = 100ms
              cluster.failure-detector.acceptable-heartbeat-pause = 10s
              coordinated-shutdown.run-by-actor-system-terminate = off
            }
            """).WithFallback(RemotingHocon.Text).WithFallback(BootstrapSerializer.Hocon)
            .WithFallback(PromptDowningProvider.ConfigOf(ports.Select(port => new HostPort("127.0.0.1", port)), new MembershipOptions()));
        var setup = BootstrapSetup.Create().WithConfig(TransportChoice.AddTo(config));
        return ActorSystem.Create("test", ActorSystemSetup.Create(setup, new PeerSetup(new NodeId(index + 1), "cluster", "cookie")));
    }
}
