using System.Text;
using ActorBroker.Protocol;

namespace ActorBroker.Guarantees.Tests.Deletions;

/// <summary>A cluster that retains deleted topics for an hour, with its logs in real files.</summary>
public abstract class UndeleteTest : IAsyncLifetime
{
    protected const string Orders = "orders";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("undelete");

    protected TestKafka Kafka { get; private set; } = null!;

    protected KafkaAdmin Admin => Kafka.Admin;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Kafka.DisposeAsync();
        folder.Delete(recursive: true);
    }

    protected static async Task<ErrorCode> ErrorOfAsync(Func<Task> call) => (await Assert.ThrowsAsync<KafkaException>(call)).Error;

    protected async Task StartAsync(int brokers = 1, Action<TestKafkaOptions>? configure = null) =>
        Kafka = await TestKafka.StartAsync(options =>
        {
            options.Brokers = brokers;
            options.DataDirectory = folder.FullName;
            options.Config("topics.deleted-retention", "1h").Config("auto.create.topics.enable", "false");
            configure?.Invoke(options);
        });

    /// <summary>Creates a topic with one partition on every broker, writes records to it, and returns its id.</summary>
    protected async Task<Guid> CreateAsync(string topic, params string[] values)
    {
        var wanted = new NewTopic(topic, 1, (short)Kafka.Nodes.Count(static node => node.IsRunning))
        {
            Configs = new Dictionary<string, string?> { ["max.message.bytes"] = "2000000" },
        };
        var created = (await Admin.CreateTopicsAsync([wanted]))[0];
        created.ThrowIfFailed();
        await ProduceAsync(topic, values);
        return created.Item.TopicId;
    }

    protected async Task ProduceAsync(string topic, params string[] values)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, "key", value));
        }
    }

    protected async Task DeleteAsync(string topic)
    {
        (await Admin.DeleteTopicsAsync([topic]))[0].ThrowIfFailed();
        await SyncAsync();
    }

    protected async Task UndeleteAsync(string topic, string? newName = null)
    {
        await Admin.Deletions.UndeleteAsync(topic, newName);
        await SyncAsync();
    }

    /// <summary>Returns the committed records as <c>offset:value</c>, separated by spaces.</summary>
    protected async Task<string> ReadAsync(string topic) => string.Join(' ', (await Kafka.RecordsAsync(topic, committed: true))
        .Select(static record => $"{record.Offset}:{Encoding.UTF8.GetString(record.Value!.Value.Span)}"));

    protected async Task CommitAsync(string group, string topic, long offset) =>
        (await Admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, OffsetAndMetadata> { [new(topic, 0)] = new(offset) }))[0]
            .ThrowIfFailed();

    protected async Task<string> PositionsAsync(string group) =>
        string.Join(' ', (await Admin.ListGroupOffsetsAsync(group)).Select(static one => $"{one.Partition.Topic}:{one.Offset}").Order());

    protected async Task<string> DeletedAsync() => string.Join(' ', (await Admin.Deletions.ListAsync()).Select(static topic => topic.Name));

    /// <summary>Returns the partition directories of all nodes that hold a topic, under any name.</summary>
    protected string[] DirectoriesOf(Guid topic) =>
    [
        .. from file in folder.EnumerateFiles("partition.metadata", SearchOption.AllDirectories)
           where Contains(file, $"{new TopicId(topic)}")
           select file.DirectoryName!,
    ];

    private static bool Contains(FileInfo file, string text)
    {
        try
        {
            return File.ReadAllText(file.FullName).Contains(text, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false; // A node has just renamed or removed the directory.
        }
    }

    private Task SyncAsync()
    {
        var running = Kafka.Nodes.Where(static node => node.IsRunning).ToList();
        var version = running.Max(static node => node.Image!.Version);
        return Eventually.Holds(() => running.TrueForAll(node => node.Image!.Version >= version));
    }
}
