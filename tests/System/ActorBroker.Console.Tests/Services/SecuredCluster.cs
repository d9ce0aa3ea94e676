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

    public async Task InitializeAsync() => Kafka = await SampleService.StartClusterAsync(static options =>
    {
        options.Brokers = 2;
        options.User("admin", "a").User("bob", "b:ü").User("eve", "e").Topic(Topic, 2).Config("audit.topic", "audit")
            .Config("delegation.token.secret.key", "key")
            .Acl(new AclBinding(new AclResource(AclResourceType.Topic, Topic), "User:bob", AclOperation.All, BobsAddress));
    });

    public async Task DisposeAsync() => await Kafka.DisposeAsync();
}

[CollectionDefinition(nameof(SecuredCluster))]
public sealed class SecuredCollection : ICollectionFixture<SecuredCluster>;
