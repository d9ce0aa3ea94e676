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
        SlowedTicks.Names,
        name => Assert.NotNull(typeof(AkkaCluster).Assembly.GetType(name) ?? typeof(DistributedData).Assembly.GetType(name)));

    [Fact]
    public void An_unknown_tick_keeps_its_interval() => Assert.Equal(TimeSpan.Zero, SlowedTicks.IntervalOf(new object()));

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

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_whose_threads_are_blocked_sends_no_pulses()
    {
        var ports = FreePorts.Some(2);
        using var observer = Start(ports, 0);
        using var blocked = Start(ports, 1);
        var cluster = AkkaCluster.Get(observer);
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(TimeSpan.FromMinutes(1));
        await AkkaCluster.Get(blocked).JoinAsync(cluster.SelfAddress).WaitAsync(TimeSpan.FromMinutes(1));
        await Eventually.Holds(() => observer.IsQuiet() && blocked.IsQuiet(), "both members are quiet");
        var contact = PeerContacts.Of(observer).Find(AkkaCluster.Get(blocked).SelfAddress)!;
        var release = new TaskCompletionSource();
        try
        {
            blocked.Dispatchers.Lookup(QuietCluster.PulseDispatcher).Schedule(release.Task.Wait);

            await Eventually.Holds(() => !observer.IsQuiet() && IsSilent(), "the pulses have stopped");
            Assert.Empty(cluster.State.Unreachable);
        }
        finally
        {
            release.SetResult();
        }

        await Eventually.Holds(() => !IsSilent(), "the pulses have resumed");

        bool IsSilent() => TimeProvider.System.GetElapsedTime(contact.GetLastContact() ?? 0) > 3 * cluster.Settings.HeartbeatInterval;
    }

    private static ActorSystem Start(int[] ports, int index)
    {
        var config = ConfigurationFactory.ParseString($$"""
            {{HeapScheduler.Hocon}}
            akka {
              loglevel = OFF
              actor.provider = cluster
              remote.use-passive-connections = off
              remote.default-remote-dispatcher {
                executor = fork-join-executor
                fork-join-executor { parallelism-min = 1, parallelism-max = 1 }
              }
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
