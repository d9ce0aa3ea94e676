namespace ActorBroker.Tests.Hosting;

/// <summary>A node with all APIs: one that has nowhere to send clients' metrics asks for none.</summary>
public sealed class EverythingServed : IAsyncLifetime
{
    public RunningNode Node { get; } = new() { Environment = new() { ClientMetrics = new ReceivedMetrics() } };

    public Task InitializeAsync() => Node.InitializeAsync();

    public Task DisposeAsync() => Node.DisposeAsync();
}
