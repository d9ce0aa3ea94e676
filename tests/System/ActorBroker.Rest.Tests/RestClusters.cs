using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Rest.Tests;

/// <summary>One node without security, and three with TLS, SCRAM and ACLs.</summary>
public sealed class RestClusters : IAsyncLifetime
{
    public TestKafka Single { get; private set; } = null!;

    public TestKafka Secured { get; private set; } = null!;

    /// <summary>Gets a super user's client for the three nodes.</summary>
    public RestClient Rest { get; private set; } = null!;

    public static RestClient ClientOf(TestKafka kafka, string? login = null) =>
        new([.. kafka.Nodes.Select(static node => node.HttpAddress)], kafka.CertificatePem, login);

    public async Task InitializeAsync()
    {
        Single = await TestKafka.StartAsync(static options => options.Http = true);
        Secured = await TestKafka.StartAsync(static options =>
        {
            (options.Brokers, options.Http, options.Tls) = (3, true, true);
            options.Config("log.retention.ms", "-1"); // Some tests produce old timestamps.
            options.User("admin", "secret").Topic("carts")
                .Acl(new(new(AclResourceType.Topic, "carts"), "User:alice", AclOperation.Read))
                .Acl(new(new(AclResourceType.Topic, "carts"), "User:alice", AclOperation.Write))
                .Acl(new(new(AclResourceType.Topic, "shared"), "User:alice", AclOperation.All))
                .Acl(new(new(AclResourceType.Group, "*"), "User:alice", AclOperation.Read));
        });
        Rest = ClientOf(Secured, "admin:secret");

        // This user has only a SCRAM credential.
        await Secured.Admin.Users.SetPasswordAsync("alice", "secret");
        await SyncAsync();
    }

    /// <summary>Waits until all three nodes have the metadata changes so far, which they apply in order.</summary>
    public Task SyncAsync() => TopicAsync();

    /// <summary>Creates a topic on the three nodes with the values 0, 1, … in each partition, and returns its name.</summary>
    public async Task<string> TopicAsync(int partitions = 1, int records = 0, string? name = null)
    {
        name ??= $"t{Guid.NewGuid():N}";
        (await Secured.Admin.CreateTopicsAsync([new NewTopic(name, partitions)]))[0].ThrowIfFailed();
        await Eventually.Holds(() => Secured.Nodes.All(node => node.Image?.FindTopic(name) is not null));
        for (var partition = 0; partition < partitions && records > 0; partition++)
        {
            var lines = string.Join('\n', Enumerable.Range(0, records));
            var reply = await Rest.PostAsync($"topics/{name}/records", lines, RestClient.Ndjson, $"Kafka-Partition: {partition}");
            Assert.Equal(records, reply.Json["offsets"]!.AsArray().Count);
        }

        return name;
    }

    public async Task DisposeAsync()
    {
        Rest.Dispose();
        await Single.DisposeAsync();
        await Secured.DisposeAsync();
    }
}

[CollectionDefinition(nameof(RestClusters))]
public sealed class SharedRestClusters : ICollectionFixture<RestClusters>;
