using ActorBroker.Cli;
using ActorBroker.Model;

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

    public static Task WhenStoredAsync(this TieredCluster cluster, string topic, long endOffset) => Eventually.Holds(
        () => cluster.Image.RemoteLogOf(new TopicIdPartition(cluster.Image.FindTopic(topic)!.Id, 0)).EndOffset.Value >= endOffset);

    /// <summary>Creates a topic and waits until the records of partition 0 are in the store.</summary>
    public static async Task StoreTopicAsync(this TieredCluster cluster, string topic, int records, int partitions = 1)
    {
        await cluster.CreateTopicAsync(topic, partitions, ("local.retention.ms", "1"));
        await cluster.ProduceAsync(topic, records);
        await cluster.WhenStoredAsync(topic, records);
    }
}
