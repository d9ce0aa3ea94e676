using ActorBroker.Configuration;
using ActorBroker.Model;
using ActorBroker.Node;
using Akka.Actor;

namespace ActorBroker.Tests.Hosting;

/// <summary>A node that is short of CPU time waits and reports its progress. Short timeouts simulate the slow machine.</summary>
public sealed class SlowStartTests : IDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("slow-start-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_cluster_node_outlasts_akkas_start_timeouts()
    {
        await using var node = await StartAsync(
            new NodeEnvironment(), Voters(1), "cluster.links.listener=127.0.0.1:0", "akka.actor.creation-timeout=50ms",
            "akka.cluster.sharding.use-dispatcher=akka.starved", "akka.starved.type=Dispatcher",
            $"akka.starved.executor=\"{typeof(StarvedExecutorConfigurator).FullName}, ActorBroker.Tests\"",
            "akka.logger-startup-timeout=1ms", "akka.remote.startup-timeout=1ms",
            "akka.cluster.leader-actions-interval=100ms", "akka.cluster.periodic-tasks-initial-delay=100ms");

        await node.Ready.WaitAsync(Eventually.Deadline);

        Assert.Contains("replica-1", node.DescribeActors(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_waiting_node_logs_the_reason_and_can_be_stopped()
    {
        await using var node = new LoggedNode { Clocks = new Clocks(new FrequentReports(), TimeProvider.System) };
        node.Start(Voters(3), "cluster.links.listener=127.0.0.1:0");

        await node.Says("still starting after", "waiting for a cluster to join");
        await node.StopAsync();

        await node.Says("stopped cleanly");
    }

    [Fact]
    public async Task Messages_to_a_starting_actor_have_no_timeout()
    {
        await using var node = await StartAsync(new NodeEnvironment());
        await node.Ready.WaitAsync(Eventually.Deadline);

        Assert.Equal(Timeout.InfiniteTimeSpan, node.Parts!.Start.System.Settings.UnstartedPushTimeout);
        Assert.Equal(Timeout.InfiniteTimeSpan, node.Parts!.Start.System.Settings.AskTimeout);
    }

    [Fact]
    public async Task A_component_that_cannot_be_created_fails_with_the_cause()
    {
        await using var node = await StartAsync(new NodeEnvironment());
        await node.Ready.WaitAsync(Eventually.Deadline);

        var starting = node.Parts!.Start.StartPart(Props.Empty.WithDispatcher("missing-dispatcher"), "extra");

        var error = await Assert.ThrowsAsync<IOException>(() => starting.WaitAsync(Eventually.Deadline));
        Assert.Contains("missing-dispatcher", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_removed_during_its_start_starts_again()
    {
        await using var node = await StartInterruptedAsync(CoordinatedShutdown.ClusterDowningReason.Instance);

        await node.Ready.WaitAsync(Eventually.Deadline);

        Assert.NotEmpty(node.Listeners);
    }

    [Fact]
    public async Task A_node_whose_actors_fail_during_its_start_ends_with_an_explanation()
    {
        await using var node = await StartInterruptedAsync(CoordinatedShutdown.ActorSystemTerminateReason.Instance);

        var error = await Assert.ThrowsAsync<IOException>(() => node.Ended.WaitAsync(Eventually.Deadline));

        Assert.Contains("stopped after a failure", error.Message, StringComparison.Ordinal);
    }

    private static string Voters(int count) =>
        $"controller.quorum.voters={string.Join(',', Enumerable.Range(1, count).Select(static id => $"{id}@127.0.0.1:{FreePorts.One()}"))}";

    /// <summary>Terminates the first actor system in the middle of the start, which then uses its scheduler.</summary>
    private async Task<BrokerNode> StartInterruptedAsync(CoordinatedShutdown.Reason reason)
    {
        var started = new TaskCompletionSource<BrokerNode>();
        var isFirst = true;
        var node = await StartAsync(new NodeEnvironment
        {
            BeforeHandlers = handlers =>
            {
                if (isFirst)
                {
                    isFirst = false;
                    var system = started.Task.Result.Parts!.Start.System;
                    Task.WaitAll(CoordinatedShutdown.Get(system).Run(reason), system.WhenTerminated);
                    system.Scheduler.Advanced.ScheduleOnce(TimeSpan.FromSeconds(1), static () => { });
                }

                return handlers;
            },
        });
        started.SetResult(node);
        return node;
    }

    private Task<BrokerNode> StartAsync(NodeEnvironment environment, params string[] settings)
    {
        var sources = new SettingSources { DataDir = directory.FullName, Listeners = ["127.0.0.1:0"], Sets = [.. settings] };
        return BrokerNode.StartAsync(OptionsLoader.Load(sources).Options, environment);
    }

    private sealed class FrequentReports : TimeProvider
    {
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            period == StartProgress.ReportInterval
                ? base.CreateTimer(callback, state, Interval, Interval)
                : base.CreateTimer(callback, state, dueTime, period);
    }
}
