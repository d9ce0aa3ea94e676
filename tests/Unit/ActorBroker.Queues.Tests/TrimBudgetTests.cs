using ActorBroker.Queues.Hosting;

namespace ActorBroker.Queues.Tests;

public sealed class TrimBudgetTests
{
    [Theory]
    [InlineData(20, 100, 20)]
    [InlineData(3000, 100, 1)]
    [InlineData(3000, 1 << 20, 3000)]
    public void Only_many_small_logs_wait_for_their_trims(int queues, long logBytes, int trimsInSweep)
    {
        var budget = new TrimBudget();

        foreach (var nowMs in (long[])[0, 2000, 60_000])
        {
            Assert.Equal(trimsInSweep, Enumerable.Range(0, queues).Count(_ => budget.TrySpend(logBytes, queues, nowMs)));
        }
    }
}
