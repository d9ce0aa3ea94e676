using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Start;

/// <summary>What the built program asks of the runtime.</summary>
public sealed class RuntimeSettingsTests
{
    /// <summary>One that blocks stops a node with many replicas for so long that it can be fenced.</summary>
    [Fact]
    public void Full_collections_run_in_the_background()
    {
        var settings = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "actorbroker.runtimeconfig.json")))!;

        Assert.True((bool?)settings["runtimeOptions"]!["configProperties"]!["System.GC.Concurrent"]);
    }
}
