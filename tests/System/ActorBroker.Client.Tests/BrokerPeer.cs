using ActorBroker.Testing;

namespace ActorBroker.Client.Tests;

/// <summary>A running broker that client tests share: ActorBroker or Apache Kafka.</summary>
public abstract class BrokerPeer
{
    public string Bootstrap { get; protected set; } = "";

    public ClientOptions Options => new() { BootstrapServers = Bootstrap };

    /// <summary>Creates a topic with a unique name.</summary>
    public async Task<string> CreateTopicAsync(int partitions = 1, params (string Name, string Value)[] configs)
    {
        var topic = new NewTopic("t-" + Guid.NewGuid().ToString("N"), partitions, 1)
        {
            Configs = configs.ToDictionary(config => config.Name, config => (string?)config.Value),
        };
        await using var admin = new KafkaAdmin(Options);
        (await admin.CreateTopicsAsync([topic]))[0].ThrowIfFailed();

        // Kafka responds when its controller has committed the topic, which can be before its broker knows of it.
        await Harness.Eventually.Holds(async () => (await admin.ListTopicsAsync()).Any(known => known.Name == topic.Name));
        return topic.Name;
    }
}

/// <summary>One in-process ActorBroker node for a test class.</summary>
public class ActorBrokerPeer : BrokerPeer, IAsyncLifetime
{
    private TestKafka? broker;

    public virtual async Task InitializeAsync()
    {
        broker = await TestKafka.StartAsync(options => options
            .Config("group.consumer.min.heartbeat.interval.ms", "200")
            .Config("group.consumer.heartbeat.interval.ms", "200")
            .Config("group.share.min.heartbeat.interval.ms", "200")
            .Config("group.share.heartbeat.interval.ms", "200")
            .Config("log.retention.check.interval.ms", "86400000")); // Tests write records with timestamps from 1970.
        Bootstrap = broker.BootstrapServers;
    }

    public Task DisposeAsync() => broker?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}

/// <summary>A node at <c>transaction.version</c> 0, the protocol of Kafka 3.</summary>
public sealed class OlderTransactionsPeer : ActorBrokerPeer
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await SetLevelAsync(Bootstrap, 0, FeatureUpdateKind.SafeDowngrade);
    }

    /// <summary>Completes when new connections see the level.</summary>
    public static async Task SetLevelAsync(string servers, short level, FeatureUpdateKind kind)
    {
        var options = new ClientOptions { BootstrapServers = servers };
        await using var admin = new KafkaAdmin(options);
        await admin.Features.UpdateAsync([new("transaction.version", level, kind)]);
        await Harness.Eventually.Holds(async () =>
        {
            await using var fresh = new KafkaAdmin(options);
            return (await fresh.Features.DescribeAsync()).Single(static feature => feature.Name == "transaction.version").Level == level;
        });
    }
}
