namespace ActorBroker.Server.Tests.Cluster;

/// <summary>Tests that ask a <see cref="ClusterNode"/> of their own as a client does.</summary>
public abstract class ClusterNodeTests : IAsyncLifetime
{
    private protected ClusterNodeTests(ClusterNode? node = null) => Node = node ?? new ClusterNode();

    private protected ClusterNode Node { get; }

    private protected WireClient Client { get; private set; } = null!;

    public virtual async Task InitializeAsync() => Client = await Node.Connect();

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await Node.DisposeAsync();
    }
}
