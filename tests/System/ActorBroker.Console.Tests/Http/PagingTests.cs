using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.WebConsole.Tests.Http;

[Collection(ConsoleCollection.Name)]
public sealed class PagingTests(RunningConsole console)
{
    [Fact]
    public async Task Groups_are_searched_sorted_and_paged()
    {
        var (topic, prefix) = (await console.NewTopicAsync(), console.NewName("paged"));
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = console.Bootstrap });
        for (var index = 0; index < 7; index++)
        {
            await console.SendAsync("POST", $"/topics/{topic}/messages", new { value = "x" });
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new(topic, 0)] = new(index) };
            await admin.AlterGroupOffsetsAsync($"{prefix}-g{index}", offsets);
        }

        var path = $"/groups?type=classic&search={prefix.ToUpperInvariant()}-g+{topic}&sort=lag";
        await Eventually.Holds(async () =>
            (await console.GetAsync(path)).AsArray() is [var first, _, _, _, _, _, _] && (long?)first!["lag"] == 1);
        using var response = await console.OpenAsync($"{path}&offset=2&limit=3");

        var page = JsonNode.Parse(await response.Content.ReadAsStringAsync())!.AsArray();
        Assert.Equal([$"{prefix}-g4", $"{prefix}-g3", $"{prefix}-g2"], page.Select(static row => (string)row!["group"]!));
        Assert.Equal("7", response.Headers.GetValues("X-Total-Count").Single());
        Assert.Empty((await console.GetAsync($"{path}&offset=7")).AsArray());
        Assert.Empty((await console.GetAsync($"/groups?type=share&search={prefix}")).AsArray());

        // Only healthy groups are paged, and one that keeps its lag is reported after 40 s.
        for (var index = 0; index < 7; index++)
        {
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new(topic, 0)] = new(7) };
            await admin.AlterGroupOffsetsAsync($"{prefix}-g{index}", offsets);
        }

        await Eventually.Holds(async () => (await console.GetAsync($"/flow?topic={topic}"))["edges"]!.AsArray().Count(IsRead) == 7
            && (await console.GetAsync($"/flow?topic={topic}&offset=7"))["edges"]!.AsArray().Count(IsRead) == 0);
        var flow = await console.GetAsync($"/flow?topic={topic}&offset=5&limit=3");
        Assert.Equal(2, flow["edges"]!.AsArray().Count(IsRead));
        Assert.Contains(flow["omissions"]!.AsArray(), static text => $"{text}".StartsWith("5 of 7 groups", StringComparison.Ordinal));

        static bool IsRead(JsonNode? edge) => $"{edge!["to"]}".StartsWith("group:", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/groups?sort=colour", "coordinator")]
    [InlineData("/groups?type=other", "streams")]
    [InlineData("/topics?limit=0", "limit")]
    [InlineData("/users?offset=-1", "offset")]
    public async Task An_invalid_parameter_is_explained(string path, string word)
    {
        var (status, problem) = await console.TryAsync("GET", path);

        Assert.Equal(400, status);
        Assert.Contains(word, problem.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task No_transaction_is_reported_as_hanging_because_many_are_open()
    {
        var (topic, prefix) = (await console.NewTopicAsync(), console.NewName("open"));
        var producers = Enumerable.Range(0, 510).Select(index =>
            new KafkaProducer(new ProducerOptions { BootstrapServers = console.Bootstrap, TransactionalId = $"{prefix}-{index}" }))
                .ToList();
        await Parallel.ForEachAsync(producers, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (producer, cancellation) =>
        {
            await producer.InitTransactionsAsync(cancellation);
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord(topic, null, "x"), cancellation);
        });

        var rows = (await console.GetAsync($"/transactions?search={topic}")).AsArray();

        await Parallel.ForEachAsync(producers, new ParallelOptions { MaxDegreeOfParallelism = 16 }, static async (producer, cancellation) =>
        {
            await producer.AbortTransactionAsync(cancellation);
            await producer.DisposeAsync();
        });
        Assert.Equal(Enumerable.Repeat("Ongoing", 510), rows.Select(static row => (string)row!["state"]!));
    }
}
