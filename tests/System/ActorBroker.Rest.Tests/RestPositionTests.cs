using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Rest.Tests;

/// <summary>Each test has read four records when its topic changes, and then expects all six later ones.</summary>
[Trait("Category", "Slow")]
public sealed class RestPositionTests : IAsyncLifetime, IDisposable
{
    private const string Queue = "topics/t/queues/q/";
    private const string Instance = "consumers/g/instances/i";

    private static readonly string[] Earlier = ["a", "b", "c", "d"];
    private static readonly string[] Later = ["u", "v", "w", "x", "y", "z"];

    private TestKafka kafka = null!;
    private RestClient rest = null!;

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(static options => options.Topic("t").Http = true);
        rest = RestClusters.ClientOf(kafka);
        await ProduceAsync(Earlier);
    }

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    public void Dispose() => rest.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tail_resumes_where_the_logs_diverge(bool isRecreated)
    {
        var id = (await TailAsync("", 4)).Last(static line => line.StartsWith("id: "))[4..];

        await (isRecreated ? RecreateAsync() : TruncateAsync());

        Assert.Equal("u", FirstValueOf(await TailAsync(id, 1)));
    }

    [Fact]
    public async Task A_tail_accepts_bare_offsets_and_rejects_a_damaged_id()
    {
        Assert.Equal("c", FirstValueOf(await TailAsync("0:2", 1)));
        foreach (var id in (string[])["0:2@", "0:2@x:0", $"0:2@{Guid.NewGuid():N}:0,0"])
        {
            (await rest.GetAsync("topics/t/tail", $"Last-Event-ID: {id}")).AssertError(400, "Last-Event-ID");
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{"offsets":[{"topic":"t","partition":0,"offset":3}]}""")]
    public async Task An_instance_commits_a_position_that_survives_a_truncation(string commit)
    {
        await CreateInstanceAsync();
        Assert.Equal(Earlier, await ReadUntilAsync("d", PollAsync));
        Assert.InRange((await rest.PostAsync($"{Instance}/offsets", commit)).Status, 200, 204);

        await TruncateAsync();
        await CreateInstanceAsync();

        Assert.Equal(Later, await ReadUntilAsync("z", PollAsync));
    }

    [Fact]
    public async Task A_share_group_continues_after_each_truncation_and_can_still_be_reset()
    {
        await ReadUntilAsync("d", ReceiveAsync);
        for (var round = 0; round < 2; round++)
        {
            await TruncateAsync();
            Assert.Equal(Later, await ReadUntilAsync("z", ReceiveAsync));
        }

        await ResetAsync(1);

        Assert.Equal(1, (await kafka.Admin.ListShareGroupOffsetsAsync("q")).Single().StartOffset);
    }

    [Fact]
    public async Task An_operators_offset_in_a_later_epoch_is_not_mistaken_for_a_truncation()
    {
        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();
        await ProduceAsync(Later);

        await ResetAsync(8);

        Assert.Equal(["y", "z"], await ReadUntilAsync("z", ReceiveAsync));
    }

    private static string? FirstValueOf(string[] lines) =>
        (string?)JsonNode.Parse(lines.First(static line => line.StartsWith("data: "))[6..])!["value"];

    private static async Task<List<string>> ReadUntilAsync(string last, Func<Task<RestReply>> read)
    {
        List<string> values = [];
        await Eventually.Holds(async () =>
        {
            values.AddRange((await read()).Values);
            return values.Contains(last);
        });
        return values;
    }

    private async Task<string[]> TailAsync(string id, int count) =>
        (await rest.GetAsync($"topics/t/tail?offset=earliest&format=text&max_records={count}", $"Last-Event-ID: {id}")).Text.Split('\n');

    private async Task CreateInstanceAsync()
    {
        await rest.PostAsync("consumers/g", """{"name":"i","format":"text","auto.offset.reset":"earliest"}""");
        await rest.PostAsync($"{Instance}/assignments", """{"partitions":[{"topic":"t","partition":0}]}""");
    }

    private Task<RestReply> PollAsync() => rest.GetAsync($"{Instance}/records?timeout=100", "Accept: application/vnd.kafka.text.v2+json");

    private async Task<RestReply> ReceiveAsync()
    {
        var reply = await rest.PostAsync(Queue + "receive?max_records=100&format=text&timeout=30000");
        Assert.InRange((await rest.SettleAsync(Queue + "acknowledge", reply.Records)).Status, 200, 204);
        return reply;
    }

    private async Task ResetAsync(long offset) =>
        (await kafka.Admin.ShareGroups.AlterOffsetsAsync("q", new Dictionary<TopicPartition, long> { [new("t", 0)] = offset }))[0]
            .ThrowIfFailed();

    private async Task TruncateAsync()
    {
        await kafka.Nodes[0].KillAsync();
        Assert.True(kafka.Nodes[0].LoseUnsyncedTail("t") > 0);
        await kafka.Nodes[0].StartAsync();
        await ProduceAsync(Later);
    }

    private async Task RecreateAsync()
    {
        (await kafka.Admin.DeleteTopicsAsync(["t"]))[0].ThrowIfFailed();
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("t", 1)]))[0].ThrowIfFailed();
        await ProduceAsync(Later);
    }

    private async Task ProduceAsync(string[] values)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new ProducerRecord("t", null, value));
        }
    }
}
