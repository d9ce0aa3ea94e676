using ActorBroker.Cli;
using ActorBroker.Model;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Tests;

/// <summary>What an operator does with a <see cref="TieredCluster"/>.</summary>
internal static class TieredCommands
{
    /// <summary>Runs a command, checks its exit code unless that is null, and returns its output and errors.</summary>
    public static async Task<string> RunAsync(this TieredCluster cluster, string line, int? exitCode = 0)
    {
        using var output = new StringWriter();
        var context = new CommandContext(static () => Stream.Null, output, output, false, false);
        var actual = await CommandLine.RunAsync([.. line.Split(' '), "--bootstrap-server", cluster.Kafka.BootstrapServers], context)
            .WaitAsync(Eventually.Deadline);
        Assert.True(actual == (exitCode ?? actual), $"{line} exited with {actual}:\n{output}");
        return output.ToString();
    }

    public static async Task WhenStoredAsync(this TieredCluster cluster, string topic, long endOffset)
    {
        await Eventually.Holds(() => cluster.CatalogOf(topic).EndOffset.Value >= endOffset);
        await cluster.WhenRecordedAsync(topic, offsets => offsets.EndOffset >= endOffset);
    }

    public static Metadata.RemoteLog CatalogOf(this TieredCluster cluster, string topic) =>
        cluster.Image.RemoteLogOf(new TopicIdPartition(cluster.Image.FindTopic(topic)!.Id, 0));

    /// <summary>Deletes the records of partition 0 below an offset, and waits until the store has the new log start.</summary>
    public static async Task ExpireAsync(this TieredCluster cluster, string topic, long offset)
    {
        await cluster.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = offset });
        await cluster.WhenRecordedAsync(topic, offsets => offsets.LogStartOffset == offset);
    }

    /// <summary>Creates a topic and waits until the records of partition 0 are in the store.</summary>
    public static async Task StoreTopicAsync(this TieredCluster cluster, string topic, int records, int partitions = 1)
    {
        await cluster.CreateTopicAsync(topic, partitions, ("local.retention.ms", "1"));
        await cluster.ProduceAsync(topic, records);
        await cluster.WhenStoredAsync(topic, records);
    }

    private static Task WhenRecordedAsync(this TieredCluster cluster, string topic, Func<OffsetsDocument, bool> condition)
    {
        var path = Path.Join(cluster.Store.Root, new TopicKey(topic, cluster.Image.FindTopic(topic)!.Id).OffsetsOf(0));
        return Eventually.Holds(() => File.Exists(path)
            && condition(DocumentEnvelope.Decode(path, File.ReadAllBytes(path), ArchiveJson.Default.OffsetsDocument)));
    }
}
