using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Sql.Service.Tests.Persistent;

/// <summary>A node with ACLs and low limits. Ann may run queries on the topics ANN*, and Wil may use all topics but no group.</summary>
public sealed class SecuredSqlNode : IAsyncLifetime
{
    public TestKafka Kafka { get; private set; } = null!;

    public KafkaProducer Producer { get; private set; } = null!;

    public string MetricsAddress { get; } = $"127.0.0.1:{FreePorts.One()}";

    public async Task InitializeAsync()
    {
        Kafka = await TestKafka.StartAsync(options => StatementClient.Configure(options)
            .Config("metrics.listener", MetricsAddress).Config("sql.max-query-memory", "64KiB").Config("sql.state-budget", "80KiB")
            .Config("sql.max-persistent-queries", "3").Config("sql.max-push-queries", "1").Config("sql.transient-budget", "32KiB")
            .User("admin", "pw").User("ann", "pw").User("wil", "pw")
            .Acl(ForAnn(AclResourceType.Topic, "ANN"))
            .Acl(ForAnn(AclResourceType.Topic, StatementClient.GroupPrefix))
            .Acl(ForAnn(AclResourceType.Group, StatementClient.GroupPrefix))
            .Acl(new(new(AclResourceType.Topic, "*"), "User:wil", AclOperation.All)));
        Producer = ProducerOf("admin");
    }

    public KafkaProducer ProducerOf(string user) =>
        new(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers, Security = Kafka.SecurityOf(user) });

    public async Task DisposeAsync()
    {
        await Producer.DisposeAsync();
        await Kafka.DisposeAsync();
    }

    private static AclBinding ForAnn(AclResourceType type, string prefix) =>
        new(new(type, prefix, AclPatternType.Prefixed), "User:ann", AclOperation.All);
}
