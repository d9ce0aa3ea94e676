namespace ActorBroker.Coordination.Tests.Groups;

/// <summary>What a group knows after a random run is what its records say. A failing seed is replayed by its number.</summary>
public sealed class RandomRunTests
{
    public static TheoryData<int> Seeds => new(Enumerable.Range(1, 60));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_group_knows_what_somebody_knows_who_loads_its_records(int seed)
    {
        var run = new RandomRun(seed);

        for (var round = 0; round < 40; round++)
        {
            for (var i = 0; i < 25; i++)
            {
                run.Step();
            }

            run.CheckAtRest();
        }

        Assert.True(run.StableCount > 0);
    }
}
