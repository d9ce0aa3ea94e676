using System.Collections.Concurrent;

namespace ActorBroker.Guarantees.Tests;

/// <summary>A test for each cell. An event runs once, for all its cells. <c>MATRIX_EVENTS</c> selects events by name.</summary>
public sealed class MatrixTests
{
    private static readonly ConcurrentDictionary<string, Task<Dictionary<string, string?>>> Runs = [];

    /// <summary>Limits the number of events that run concurrently.</summary>
    private static readonly SemaphoreSlim Clusters = new(3);

    public static IEnumerable<object[]> Cells =>
        Events.SelectMany(happening => FlowsOf(happening).Select(flow => new object[] { happening.Name, flow.Name }));

    private static IEnumerable<MatrixEvent> Events => Matrix.Events
        .Where(happening => Environment.GetEnvironmentVariable("MATRIX_EVENTS")?.Split(',').Contains(happening.Name) != false);

    [Theory]
    [MemberData(nameof(Cells))]
    [Trait("Category", "Slow")]
    public async Task An_acknowledged_message_arrives_or_is_reported(string happening, string flow)
    {
        await Task.WhenAll(Events.Select(one => Runs.GetOrAdd(one.Name, _ => Task.Run(() => RunAsync(one)))));

        var failure = (await Runs[happening])[flow];
        Assert.True(failure is null, failure);
    }

    [Fact]
    public void Every_service_has_a_flow() => Assert.Empty(Matrix.ServicesWithoutFlow);

    private static List<Flow> FlowsOf(MatrixEvent happening) => Matrix.CreateFlows().FindAll(flow => happening.Exemption(flow) is null);

    private static async Task<Dictionary<string, string?>> RunAsync(MatrixEvent happening)
    {
        await Clusters.WaitAsync();
        try
        {
            return await Matrix.RunAsync(happening, FlowsOf(happening));
        }
        finally
        {
            Clusters.Release();
        }
    }
}
