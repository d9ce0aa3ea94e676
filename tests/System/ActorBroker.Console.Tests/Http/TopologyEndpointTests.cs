using System.Net;
using ActorBroker.Protocol;

namespace ActorBroker.WebConsole.Tests.Http;

[Collection(ConsoleCollection.Name)]
public sealed class TopologyEndpointTests(RunningConsole console)
{
    [Fact]
    public async Task The_route_follows_a_description_from_its_absence_to_its_deletion()
    {
        var (topic, group, broker) = (await console.NewTopicAsync(1), console.NewName("app"), IPEndPoint.Parse(console.Bootstrap));
        var route = $"/groups/{group}/topology";

        await StreamsCalls.UntilAsync(broker, group, coordinator => StreamsCalls.Join(coordinator, group, topic).ErrorCode == ErrorCode.None);
        Assert.Equal("""{"subtopologies":[],"globalStores":[]}""", (await console.GetAsync(route)).ToJsonString());

        await StreamsCalls.StoreDescriptionAsync(broker, group, topic);
        Assert.Equal(
            [
                $$"""{"name":"read","type":"source","topics":["{{topic}}"],"stores":[],"successors":["count"],"predecessors":[]}""",
                """{"name":"count","type":"processor","topics":[],"stores":["counts"],"successors":[],"predecessors":["read"]}""",
            ],
            (await console.GetAsync(route))["subtopologies"]![0]!["nodes"]!.AsArray().Select(static node => node!.ToJsonString()));

        await console.SendAsync("DELETE", $"/groups/{group}", null);
        Assert.Equal(404, (await console.TryAsync("GET", route)).Status);
    }
}
