namespace ActorBroker.Queues.Tests.Simulation;

public sealed class EntitySimulationTests
{
    /// <summary>QUEUE_SEEDS sets the number of seeds.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void Locks_and_sessions_keep_their_promises_under_failovers()
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("QUEUE_SEEDS"), out var count) ? count : 500;
        for (var seed = 1; seed <= seeds; seed++)
        {
            var error = Record.Exception(() => new EntityWorld(seed).Run(steps: 500));
            Assert.True(error is null, $"Seed {seed}: {error}");
        }
    }

    [Fact]
    public void Each_subscription_gets_every_message_in_order_while_its_siblings_stall()
    {
        for (var seed = 1; seed <= 100; seed++)
        {
            var error = Record.Exception(() => new TopicWorld(seed).Run(steps: 300));
            Assert.True(error is null, $"Seed {seed}: {error}");
        }
    }
}
