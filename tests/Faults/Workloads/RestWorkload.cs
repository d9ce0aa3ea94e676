using System.Collections.Concurrent;
using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Produces JSON strings and fetches them through the REST API. Every second request has an idempotency key, and is repeated.
/// </summary>
internal sealed class RestWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "rest")
{
    private readonly ConcurrentDictionary<string, bool> fetched = [];

    protected override Promise Promise => new() { Order = Order.Acknowledged };

    protected override string IdOf(ConsumeResult record) => record.ValueText!.Trim('"');

    protected override Task SendAsync(int node, CancellationToken stop) => SendEachAsync(node, id => ProduceAsync(node, id), stop);

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        var route = $"/rest/topics/{Name}/partitions/{node - 1}/records?format=json&offset={NextOffsets[node - 1]}";
        var page = await Cluster.ClientOf(node).GetAsync(route).WaitAsync(RequestTimeout, stop);
        foreach (var record in page["records"]!.AsArray())
        {
            var id = (string)record!["value"]!;
            History.Deliver(id);
            History.Expect(!HasKey(id) || fetched.TryAdd(id, true), $"{id} is stored twice despite its idempotency key");
        }

        NextOffsets[node - 1] = (long)page["next_offset"]!;
    }

    private static bool HasKey(string id) => NumberOf(id) % 2 == 0;

    private async Task ProduceAsync(int node, string id)
    {
        var offset = await PostAsync(node, node, id);
        History.Acknowledge(id, offset);
        if (HasKey(id))
        {
            _ = RepeatAsync(node, id, offset);
        }
    }

    /// <summary>Repeats a request through the next node. That node may be unavailable, so the sender does not wait.</summary>
    private async Task RepeatAsync(int lane, string id, long offset)
    {
        try
        {
            var repeated = await PostAsync((lane % Cluster.Nodes.Count) + 1, lane, id);
            History.Expect(repeated == offset, $"{id} got offset {offset}, and {repeated} when it was repeated");
        }
        catch (Exception error)
        {
            LogError($"repeater {lane}", error);
        }
    }

    private async Task<long> PostAsync(int node, int lane, string id)
    {
        (string, string)[] key = HasKey(id) ? [("Idempotency-Key", id)] : [];
        var response = await Cluster.ClientOf(node).SendAsync(
            HttpMethod.Post, $"/rest/topics/{Name}/records", id, [("Kafka-Partition", $"{lane - 1}"), .. key]);
        return (long)response["offsets"]![0]!["offset"]!;
    }
}
