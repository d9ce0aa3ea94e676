using ActorBroker.Testing;

namespace ActorBroker.SchemaRegistry.Tests;

/// <summary>One node without security, and three with passwords and ACLs. Tests use unique subjects and keep the global config.</summary>
public sealed class RegistryClusters : IAsyncLifetime
{
    public TestKafka Single { get; private set; } = null!;

    /// <summary>Gets the three nodes, whose super user is <c>admin:secret</c>.</summary>
    public TestKafka Secured { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Single = await TestKafka.StartAsync(static options => options.Config("registry.request-timeout", "2m").Http = true);
        Secured = await TestKafka.StartAsync(static options =>
        {
            (options.Brokers, options.Http) = (3, true);
            options.Config("registry.request-timeout", "2m");
            options.User("admin", "secret").User("writer", "secret").User("reader", "secret")
                .Acl(new(new(Client.AclResourceType.Topic, "granted"), "User:writer", Client.AclOperation.Write))
                .Acl(new(new(Client.AclResourceType.Topic, "schemaless"), "User:writer", Client.AclOperation.Write))
                .Acl(new(new(Client.AclResourceType.Topic, "granted"), "User:reader", Client.AclOperation.Read));
        });
    }

    public async Task DisposeAsync()
    {
        await Single.DisposeAsync();
        await Secured.DisposeAsync();
    }
}

[CollectionDefinition(nameof(RegistryClusters))]
public sealed class SharedRegistryClusters : ICollectionFixture<RegistryClusters>;
