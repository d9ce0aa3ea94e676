using System.Net;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Groups;

namespace ActorBroker.WebConsole.Tests.Http;

[Collection(ConsoleCollection.Name)]
public sealed class StreamsTasksTests(RunningConsole console)
{
    [Fact]
    public async Task A_stopped_application_has_unassigned_tasks_with_their_lag()
    {
        var (topic, group) = (await console.NewTopicAsync(2), console.NewName("app"));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = console.Bootstrap });
        await producer.ProduceAsync(new ProducerRecord(topic, "key", "value") { Partition = 1 });
        await StreamsCalls.StoreDescriptionAsync(IPEndPoint.Parse(console.Bootstrap), group, topic);

        var found = await console.GetAsync($"/groups/{group}/tasks");

        Assert.Equal($$"""[{"id":"0","inputs":["{{topic}}"],"changelogs":[],"tasks":2,"lag":1}]""", found["subtopologies"]!.ToJsonString());
        Assert.Equal("""{"id":"0_1","lag":1,"active":null,"standbys":[],"warmups":[]}""", found["tasks"]![1]!.ToJsonString());
        await console.SendAsync("DELETE", $"/groups/{group}", null);
    }

    [Fact]
    public void A_task_has_the_lag_of_all_its_inputs_and_an_owner_for_each_role()
    {
        GroupMember[] members =
        [
            Member("a", 4) with { Tasks = ["0_0"] },
            Member("b", 10) with { StandbyTasks = ["0_0"] },
            Member("c", long.MaxValue) with { WarmupTasks = ["0_0"] },
        ];
        var group = new GroupDescription("app", ErrorCode.None, "Stable", "streams", "sticky", default!, members)
        {
            Subtopologies = [new("0", ["left"], ["right"], [])],
        };

        var task = Assert.Single(StreamsGroupTasks.Of(group, [Lag("left", 2), Lag("right", 3), Lag("unused", 100)]).Tasks);

        Assert.Equal(5, task.Lag);
        Assert.Equal([new("a", "a", 0), new("b", "b", 6), new("c", "c", null)], task.Standbys.Concat(task.Warmups).Prepend(task.Active));

        static OffsetRow Lag(string topic, long lag) => new(topic, 0, 0, lag, lag, null, null, null);

        static GroupMember Member(string id, long end) => new(id, null, id, "host", [])
        {
            TaskOffsets = new Dictionary<string, long> { ["0_0"] = 4 },
            TaskEndOffsets = new Dictionary<string, long> { ["0_0"] = end },
        };
    }
}
