using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.Tests.Http;

/// <summary>The address guard of the client with which converters reach a registry. Every URL names this class's loopback server.</summary>
public sealed class RegistryClientGuardTests : IAsyncLifetime
{
    private const string Reason = "the test forbids it";

    private RecordingServer server = null!;

    public async Task InitializeAsync() => server = await RecordingServer.StartAsync();

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Theory]
    [InlineData("http://127.0.0.1", false)]
    [InlineData("http://localhost", false)]
    [InlineData("https://127.0.0.1", true)]
    public async Task A_forbidden_address_fails_permanently_without_a_request(string origin, bool hasTlsSettings)
    {
        using var client = CreateClient(origin, ["127.0.0.0/8", "::1/128"], hasTlsSettings ? new ClientTls() : null);

        var error = await Assert.ThrowsAsync<SchemaRegistryException>(() => client.ListVersionsAsync("orders-value"));

        Assert.Contains(Reason, error.Message);
        Assert.False(error.IsRetriable);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task A_permitted_address_is_reached_and_its_redirect_is_not_followed()
    {
        server.Then(200, "[1,2]").Then(307, header: $"Location: {server.Url}/elsewhere");
        using var client = CreateClient("http://127.0.0.1", ["127.0.0.2/32"], tls: null);

        Assert.Equal([1, 2], await client.ListVersionsAsync("orders-value"));
        await Assert.ThrowsAsync<SchemaRegistryException>(() => client.ListVersionsAsync("orders-value"));

        Assert.Equal(2, server.Requests.Length);
    }

    private SchemaRegistryClient CreateClient(string origin, string[] forbidden, ClientTls? tls) => new(new SchemaRegistryClientOptions
    {
        Url = $"{origin}:{new Uri(server.Url).Port}",
        Tls = tls,
        Outbound = new() { Guard = new AddressGuard().Add(forbidden, Reason) },
    });
}
