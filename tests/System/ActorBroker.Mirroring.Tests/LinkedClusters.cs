using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests;

/// <summary>Two in-process clusters. After <see cref="LinkAsync"/>, the target mirrors the source.</summary>
internal sealed class LinkedClusters(TestKafka source, TestKafka target) : IAsyncDisposable
{
    public const string Link = "east";

    public TestKafka Source => source;

    public TestKafka Target => target;

    /// <summary>Gets the target's metadata.</summary>
    public ClusterImage Image => target.Nodes.First(static node => node.IsRunning).Image!;

    public static async Task<LinkedClusters> StartAsync(Action<TestKafkaOptions>? source = null, Action<TestKafkaOptions>? target = null)
    {
        var clusters = await Task.WhenAll(StartOneAsync(source), StartOneAsync(target));
        return new(clusters[0], clusters[1]);

        static Task<TestKafka> StartOneAsync(Action<TestKafkaOptions>? configure) => TestKafka.StartAsync(options =>
        {
            options.Config("mirroring.sync-interval", "100ms");
            configure?.Invoke(options);
        });
    }

    /// <summary>Creates the link directly at the controller, without the checks of the admin API.</summary>
    public async Task<ClusterLink> LinkAsync(
        string topics = ".*", Func<ClusterLinkSettings, ClusterLinkSettings>? configure = null, string owner = "User:ANONYMOUS")
    {
        var settings = new ClusterLinkSettings(source.BootstrapServers, topics);
        var sourceId = source.Nodes.First(static node => node.IsRunning).State!.ClusterId;
        var link = new ClusterLink(Guid.NewGuid(), Link, configure?.Invoke(settings) ?? settings, sourceId) { Owner = owner };
        await CommandAsync(new CreateClusterLink(link));
        return Image.FindClusterLink(Link)!;
    }

    /// <summary>Sends a command to the target's controller, and waits until every running node has applied it.</summary>
    public async Task CommandAsync(ControllerCommand command)
    {
        var running = target.Nodes.Where(static node => node.IsRunning).ToList();
        var answer = await running[0].Parts!.Broker.AskController<VerdictReply>(command);
        Assert.Equal(Verdict.Ok, answer.Reply?.Verdict);
        await Eventually.Holds(() => running.All(node => node.Image!.Version >= answer.Reply!.Version));
    }

    /// <summary>Writes records to the source.</summary>
    public async Task ProduceAsync(string topic, int count, int partition = 0)
    {
        await using var producer = new Client.KafkaProducer(new() { BootstrapServers = source.BootstrapServers });
        await Task.WhenAll(Enumerable.Range(0, count).Select(
            index => producer.ProduceAsync(new(topic, $"key-{index}", $"value-{index}") { Partition = partition })));
    }

    /// <summary>Waits until the mirror of a source topic has the same end offsets.</summary>
    public async Task CaughtUpAsync(string topic, string prefix = "")
    {
        var count = (await source.Admin.DescribeTopicsAsync([topic]))[0].Partitions.Count;
        await Eventually.Holds(() => Image.FindTopic(prefix + topic)?.Partitions.Count == count, $"{topic} has a mirror");
        await Eventually.Holds(
            () => Enumerable.Range(0, count).All(i => EndOf(source, topic, i) is { } end && end == EndOf(target, prefix + topic, i)),
            $"the mirror of {topic} catches up",
            () => string.Join(", ", Image.FindMirror(prefix + topic)?.Partitions.Values ?? []));
    }

    public async ValueTask DisposeAsync()
    {
        await target.DisposeAsync();
        await source.DisposeAsync();
    }

    /// <summary>Returns the leader's log end offset once it is committed.</summary>
    private static long? EndOf(TestKafka cluster, string name, int index) => (
        from node in cluster.Nodes
        let topic = node.Image?.FindTopic(name)
        where topic?.Partitions.ElementAtOrDefault(index)?.Leader.Value == node.Id
        let replica = node.Parts?.Broker.Partitions.Find(new TopicIdPartition(topic.Id, index))
        where replica?.HighWatermark == replica?.LogEndOffset
        select replica?.LogEndOffset.Value).FirstOrDefault();
}
