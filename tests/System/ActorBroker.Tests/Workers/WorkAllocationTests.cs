using System.Collections.Immutable;
using ActorBroker.Node.Workers;
using Akka.Actor;

namespace ActorBroker.Tests.Workers;

public sealed class WorkAllocationTests
{
    [Fact]
    public async Task UnitsBetweenTwoWorkersCauseNoFurtherMove()
    {
        using var system = ActorSystem.Create("allocation", """
            akka.loglevel = OFF
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """);
        var allocation = new WorkAllocation(Akka.Cluster.Cluster.Get(system), "worker", new ShardedWork());
        IActorRef[] regions = [system.ActorOf(Props.Empty), system.ActorOf(Props.Empty), system.ActorOf(Props.Empty)];

        await RebalanceAsync("abc", "def", "");
        Assert.Equal(2, (await RebalanceAsync("abc", "def", "")).Count);
        Assert.Empty(await RebalanceAsync("ab", "de", ""));

        // Units that do not come back were deleted.
        Assert.Single(await RebalanceAsync("ab", "de", ""));

        Task<IImmutableSet<string>> RebalanceAsync(params string[] units) => allocation.Rebalance(
            regions.Zip(units).ToImmutableDictionary(
                worker => worker.First, IImmutableList<string> (worker) => [.. worker.Second.Select(unit => $"task/{unit}/0")]),
            []);
    }
}
