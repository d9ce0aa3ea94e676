using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

/// <summary>Two nodes with users and ACLs. Bob has permissions from one address only, and Eve has none.</summary>
public sealed class SecuredCluster : IAsyncLifetime
{
    public const string Topic = "classified";
    public const string BobsAddress = "127.0.0.2";

    public TestKafka Kafka { get; private set; } = null!;

    public Uri Address => Kafka.Nodes[0].HttpAddress;

    public async Task InitializeAsync()
    {
        Kafka = await StartAsync();
        await Eventually.Holds(() => Kafka.Nodes.All(static node => node.Image?.FindTopic(Topic) is not null));

        // A group of the same name lets tests check that no route reveals either.
        using var admin = new ScriptClient(Address, "admin:a");
        await Eventually.Holds(async () =>
            (await admin.CallAsync("POST", $"/rest/topics/{Topic}/queues/{Topic}/receive?timeout=0")).StartsWith("200 "));
    }

    public async Task DisposeAsync() => await Kafka.DisposeAsync();

    private static Task<TestKafka> StartAsync() => SampleService.StartClusterAsync(static options =>
    {
        options.Brokers = 2;
        options.User("admin", "a").User("bob", "b:ü").User("eve", "e").Topic(Topic, 2).Config("audit.topic", "audit")
            .Config("delegation.token.secret.key", "key")
            .Acl(new AclBinding(new AclResource(AclResourceType.Topic, Topic), "User:bob", AclOperation.All, BobsAddress));
    });
}

[CollectionDefinition(nameof(SecuredCluster))]
public sealed class SecuredCollection : ICollectionFixture<SecuredCluster>;
