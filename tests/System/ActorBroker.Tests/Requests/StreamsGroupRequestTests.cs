using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Tests.Cli;

namespace ActorBroker.Tests.Requests;

/// <summary>Members of streams groups (KIP-1071) over a real connection: each heartbeat is answered as Apache Kafka answers it.</summary>
public sealed class StreamsGroupRequestTests : IAsyncLifetime
{
    /// <summary>The fields that the transcript of version 0 does not have.</summary>
    private static readonly string[] Unrecorded =
        ["ThrottleTimeMs", "ApiKey", "AcceptableRecoveryLag64", "TopologyDescriptionRequired", "TopologyDescriptionStatus"];

    private readonly RunningNode node = new() { Settings = ["group.streams.initial.rebalance.delay.ms=0", "group.streams.assignment.interval.ms=0", "actorbroker.groups.streams.rebalance-heartbeat-interval=5s"] };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Heartbeats_are_answered_as_Kafka_answers_them()
    {
        using var connection = new WireConnection(node.EndPoint);
        var topics = new CreateTopicsRequest { TimeoutMs = 10_000, Topics = [new() { Name = "in", NumPartitions = 3, ReplicationFactor = 1 }, new() { Name = "two", NumPartitions = 2, ReplicationFactor = 1 }] };
        topics.Topics.Add(new() { Name = "roles-log", NumPartitions = 2, ReplicationFactor = 1 });
        await node.Run("", "configs", "--alter", "--entity-type", "groups", "--entity-name", "roles", "--add-config", "streams.num.standby.replicas=1");
        Assert.All(connection.Call<CreateTopicsResponse>(topics, 7).Topics, static topic => Assert.Equal(ErrorCode.None, topic.ErrorCode));
        await Eventually.Holds(
            () => connection.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { CoordinatorKeys = ["life"] }, 4).Coordinators[0].ErrorCode == ErrorCode.None
                && Describe(connection, "life").ErrorCode == ErrorCode.GroupIdNotFound,
            "groups are coordinated");

        var title = "";
        var differences = new List<string>();
        foreach (var line in Lines())
        {
            var step = JsonNode.Parse(line)!;
            title = step["Title"]?.GetValue<string>() ?? title;
            if (step["Answer"] is not { } expected)
            {
                continue;
            }

            var answer = "";
            bool IsExpected() => (answer = Answer(connection, step)) == Normal(expected);
            if (step["Until"] is not null)
            {
                await Eventually.Holds(IsExpected, $"Kafka's answer to {step["Heartbeat"]!.ToJsonString()}");
            }
            else if (!IsExpected())
            {
                differences.Add($"{title}\n  {(step["Heartbeat"] ?? step["Describe"])!.ToJsonString()}\n  Kafka: {Normal(expected)}\n  here:  {answer}");
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static IEnumerable<string> Lines()
    {
        using var stream = typeof(StreamsGroupRequestTests).Assembly.GetManifestResourceStream("kafka-streams-heartbeats.jsonl")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#').ToList();
    }

    private static string Answer(WireConnection connection, JsonNode step) => Normal(step["Describe"] is { } groupId
        ? JsonSerializer.SerializeToNode(Describe(connection, groupId.GetValue<string>()))!
        : JsonSerializer.SerializeToNode(connection.Call<StreamsGroupHeartbeatResponse>(step["Heartbeat"].Deserialize<StreamsGroupHeartbeatRequest>()!, 0))!);

    private static StreamsGroupDescribeResponse.DescribedGroup Describe(WireConnection connection, string groupId) =>
        connection.Call<StreamsGroupDescribeResponse>(new StreamsGroupDescribeRequest { GroupIds = [groupId] }, 0).Groups.Single();

    /// <summary>Fields and lists in one order, without what is null: Kafka's lists have the order of hash tables.</summary>
    private static string Normal(JsonNode node) => node switch
    {
        JsonObject fields => $"{{{string.Join(", ", fields.Where(static field => field.Value is not null && !Unrecorded.Contains(field.Key)).OrderBy(static field => field.Key, StringComparer.Ordinal).Select(static field => $"{field.Key}: {Normal(field.Value!)}"))}}}",
        JsonArray items => $"[{string.Join(", ", items.Select(static item => Normal(item!)).Order(StringComparer.Ordinal))}]",
        _ => node.ToString(),
    };
}
