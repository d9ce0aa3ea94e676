using ActorBroker.Node.Workers;

namespace ActorBroker.Tests.Workers;

public sealed class WorkSpreadTests
{
    [Fact]
    public void OfTwoEquallyLoadedWorkersTheOneWithSiblingsGivesUpAUnit() =>
        Assert.Equal(["task/a/2"], WorkSpread.Surplus([["task/a/0", "task/b/0"], ["task/a/1", "task/a/2"], []]));

    [Theory]
    [InlineData(0, 1, 0, 0)]
    [InlineData(0, 2, 3, 2)]
    [InlineData(2, 3, 3, 0)]
    [InlineData(2, 4, 4, 0)]
    [InlineData(4, 0, 7, 0)]
    public void OnlyTheSurplusMoves(int moves, params int[] loads)
    {
        var workers = loads.Select(static (load, worker) => Enumerable.Range(0, load).Select(task => $"task/{worker}/{task}"));
        Assert.Equal(moves, WorkSpread.Surplus([.. workers]).Count());
    }

    [Fact]
    public void ANewWorkerGetsATaskOfEachConnector() =>
        Assert.Equal(["task/a/1", "task/b/1"], WorkSpread.Surplus([["task/a/0", "task/a/1", "task/b/0", "task/b/1"], []]));

    [Fact]
    public void ConnectorsDoNotOutweighTasks()
    {
        string[][] workers = [["task/a/0"], ["connector/a", "connector/b"]];
        Assert.Same(workers[1], workers.MinBy(static hosted => WorkSpread.LoadFor("task/b/0", hosted)));
    }
}
