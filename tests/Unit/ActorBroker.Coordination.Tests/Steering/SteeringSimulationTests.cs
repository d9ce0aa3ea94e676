namespace ActorBroker.Coordination.Tests.Steering;

public sealed class SteeringSimulationTests
{
    private static readonly int Seeds = int.TryParse(Environment.GetEnvironmentVariable("STEERING_SEEDS"), out var seeds) ? seeds : 60;

    [Theory]
    [InlineData(MemberStyle.Eager)]
    [InlineData(MemberStyle.Cooperative)]
    [InlineData(MemberStyle.Consumer)]
    public void Pauses_and_moves_hold_through_crashes_stalls_and_interruptions(MemberStyle style)
    {
        var moves = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            var simulation = new SteeringSimulation(seed, style);
            var error = Record.Exception(() =>
            {
                simulation.Run(4_000);
                simulation.CheckRecovery();
            });
            Assert.True(error is null, $"Seed {seed}: {error}");
            moves += simulation.AppliedMoves;
        }

        Assert.True(moves > 2 * Seeds, $"Only {moves} moves were applied.");
    }
}
