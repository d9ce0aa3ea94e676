using System.Collections.Concurrent;
using ActorBroker.FaultHarness;

namespace ActorBroker.Guarantees.Tests;

/// <summary>A test for each flow of each in-process row. A row runs once, for all its flows. <c>MATRIX_ROWS</c> selects rows.</summary>
public sealed class MatrixTests
{
    private static readonly ConcurrentDictionary<string, Task<Dictionary<string, string?>>> Runs = [];

    /// <summary>Limits the number of rows that run concurrently.</summary>
    private static readonly SemaphoreSlim Clusters = new(3);

    public static IEnumerable<object[]> Cells =>
        Rows.SelectMany(row => Matrix.FlowsOf(row).Select(flow => new object[] { row.Name, flow.Name }));

    private static IEnumerable<Scenario> Rows =>
        Matrix.Rows.Where(row => Environment.GetEnvironmentVariable("MATRIX_ROWS")?.Split(',').Contains(row.Name) != false);

    [Theory]
    [MemberData(nameof(Cells))]
    [Trait("Category", "Slow")]
    public async Task A_flow_keeps_its_promise(string row, string flow)
    {
        await Task.WhenAll(Rows.Select(one => Runs.GetOrAdd(one.Name, _ => Task.Run(() => RunAsync(one)))));

        var failure = (await Runs[row])[flow];
        Assert.True(failure is null, failure);
    }

    [Fact]
    public void Every_service_has_a_flow() => Assert.Empty(Matrix.ServicesWithoutFlow);

    [Fact]
    public void Every_event_has_a_row() => Assert.Empty(Matrix.Events.Except(Matrix.Rows.SelectMany(Matrix.EventsOf)));

    private static async Task<Dictionary<string, string?>> RunAsync(Scenario row)
    {
        await Clusters.WaitAsync();
        try
        {
            return await Matrix.RunAsync(row);
        }
        finally
        {
            Clusters.Release();
        }
    }
}
