using System.Net.Http.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests;

/// <summary>A real node that runs connectors.</summary>
internal sealed class WorkerNode(TestKafka kafka) : IAsyncDisposable
{
    public static async Task<WorkerNode> StartAsync(string? allowedPath = null) => new(await TestKafka.StartAsync(options =>
    {
        options.Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Http = true;
        if (allowedPath is not null)
        {
            options.Config("connect.allowed-paths", allowedPath);
        }
    }));

    public async Task CreateAsync(Dictionary<string, string?> settings)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = kafka.Nodes[0].HttpAddress };
        using var response = await http.PutAsJsonAsync($"connect/connectors/{Guid.NewGuid():N}/config", settings);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Returns the first values of a topic with one partition.</summary>
    public async Task<List<string?>> WaitForRecordsAsync(string topic, int count)
    {
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = kafka.BootstrapServers });
        consumer.Assign([KeyValuePair.Create(new TopicPartition(topic, 0), 0L)]);
        return await consumer.ConsumeAllAsync(deadline.Token).Take(count).Select(static record => record.ValueText).ToListAsync();
    }

    public ValueTask DisposeAsync() => kafka.DisposeAsync();
}
