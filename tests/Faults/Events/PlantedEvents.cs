using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>Tests the harness itself: each event breaks the promise of the workload with its name. See the script <c>planted</c>.</summary>
internal static class PlantedEvents
{
    private const int Lane = 1;

    [Event("plant-duplicate")]
    public static async Task DuplicateAsync(Run run, ProcessCluster cluster)
    {
        var history = HistoryOf(run, "duplicate");
        var id = history.Send(Lane);
        await ProduceAsync(cluster, "duplicate", id, id);
        history.Acknowledge(id);
    }

    [Event("plant-reordering")]
    public static async Task ReorderAsync(Run run, ProcessCluster cluster)
    {
        var history = HistoryOf(run, "reordering");
        var first = history.Send(Lane);
        history.Acknowledge(first);
        await ProduceAsync(cluster, "reordering", history.Send(Lane), first);
    }

    /// <summary>Deletes the partition's first record, which the receiver has read long before.</summary>
    [Event("plant-loss")]
    public static async Task LoseAsync(ProcessCluster cluster)
    {
        await using var admin = cluster.Nodes.CreateAdmin();
        (await admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("loss", Lane - 1)] = 1 }))[0].ThrowIfFailed();
    }

    /// <summary>Makes the topic reject every record until the step has timed out.</summary>
    [Event("plant-stall")]
    public static async Task StallAsync(Run run, ProcessCluster cluster)
    {
        string[] alter = ["configs", "--alter", "--entity-type", "topics", "--entity-name", "stall"];
        try
        {
            await run.Steps.RunAsync("reject all records", () =>
            {
                cluster.Client.Run(run.Program, [.. alter, "--add-config", "max.message.bytes=1"]);
                Thread.Sleep(TimeSpan.FromSeconds(1));
            });
        }
        finally
        {
            cluster.Client.Run(run.Program, [.. alter, "--delete-config", "max.message.bytes"]);
        }
    }

    private static History HistoryOf(Run run, string workload) => run.Workloads.Single(one => one.Name == workload).History;

    private static async Task ProduceAsync(ProcessCluster cluster, string topic, params string[] ids)
    {
        await using var producer = new KafkaProducer(ProducerOptions.FromProperties(cluster.ClientProperties));
        foreach (var id in ids)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, id, id) { Partition = Lane - 1 });
        }
    }
}
