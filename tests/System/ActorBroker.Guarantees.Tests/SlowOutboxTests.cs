using ActorBroker.Guarantees.Flows;
using ActorBroker.Protocol;

namespace ActorBroker.Guarantees.Tests;

public sealed class SlowOutboxTests
{
    [Fact]
    public async Task A_relay_whose_start_takes_longer_than_its_lease_delivers_every_row()
    {
        var flow = new OutboxFlow();
        await using var scene = new Scene([flow], new Random(1));
        await scene.StartAsync(nodes: 1);
        await flow.DisconnectAsync();
        var delay = scene.Site.Kafka.Faults.Delay(ApiKey.InitProducerId, OutboxFlow.LeaseTimeout * 1.25, times: int.MaxValue);

        await flow.SendAsync(Flow.Burst);
        await flow.DrainAsync();

        Assert.True(delay.HasFired);
        Assert.Null(flow.Judge());
    }
}
