using ActorBroker.Client;
using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Tests.Hosting;

public sealed class LagSamplingStopTests : IAsyncLifetime
{
    private readonly RunningNode node = new() { Environment = new() { HasConsole = true } };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    /// <summary>The actors of a node that its cluster has removed stop before they respond.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_restarts_while_the_console_waits_for_a_coordinator()
    {
        await node.Run("a\n", "produce", "--topic", "orders");
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(1) };
        (await admin.AlterGroupOffsetsAsync("readers", offsets))[0].ThrowIfFailed();
        var queried = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var unresponsive = node.Parts.Start.System.ActorOf(ActorProps.Of(() => new UnresponsiveCoordinator(queried)));
        node.Parts.Groups.Register(node.Parts.Groups.PartitionOf("readers"), unresponsive);
        await queried.Task.WaitAsync(Eventually.Deadline);

        await node.Restart();

        Assert.Equal(0, (await node.Run("b\n", "produce", "--topic", "orders")).ExitCode);
    }

    private sealed class UnresponsiveCoordinator(TaskCompletionSource queried) : UntypedActor
    {
        protected override void OnReceive(object message) => queried.TrySetResult();
    }
}
