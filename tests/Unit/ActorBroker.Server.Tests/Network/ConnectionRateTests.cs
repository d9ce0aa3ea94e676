using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Tests.Network;

/// <summary>How many connections there may be, and how fast they may come. At one a second ten may come at once.</summary>
public sealed class ConnectionRateTests
{
    private const int AtOnce = 10;

    [Fact]
    public async Task A_listener_that_is_full_lets_the_next_client_wait_until_one_leaves()
    {
        await using var server = new TestServer(new LimitOptions { MaxConnectionsPerListener = new Dictionary<string, int> { ["PLAINTEXT"] = 1 } });
        var first = await server.ConnectAsync();
        await first.SendAsync(TestClient.Echo("first", 1));
        Assert.Equal("first", await first.ReceiveEchoAsync());
        using var second = await server.ConnectAsync();
        await second.SendAsync(TestClient.Echo("second", 1));
        await server.Log.SaysAsync("new clients must wait");
        Assert.Equal(1, server.Host.ConnectionCount);

        first.Dispose();

        Assert.Equal("second", await second.ReceiveEchoAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connections_above_the_rate_of_the_node_or_the_listener_come_in_later(bool isListeners)
    {
        await using var server = new TestServer(isListeners
            ? new LimitOptions { ConnectionsMaxIdleMs = -1, MaxConnectionCreationRatePerListener = new Dictionary<string, int> { ["PLAINTEXT"] = 1 } }
            : new LimitOptions { ConnectionsMaxIdleMs = -1, MaxConnectionCreationRate = 1 });
        var clients = await ConnectAtOnce(server);
        using var next = await server.ConnectAsync();
        await Eventually.Holds(() => server.Host.DelayedCount == 1, "the next one waits");
        Assert.Equal(AtOnce, server.Host.ConnectionCount);

        await Eventually.Holds(() => Later(server, server.Host.ConnectionCount == AtOnce + 1), "the next one is in");

        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Connections_above_the_quota_of_their_address_are_kept_and_then_closed_unanswered()
    {
        var quotas = new NodeQuotas(new QuotaOptions());
        quotas.Follow(new ClusterState("c", ClusterImage.Empty.Apply(new ClientQuotaChanged(new QuotaEntity(null, null, "127.0.0.1"), "connection_creation_rate", 1))));
        await using var server = new TestServer(quotas: quotas);
        var clients = await ConnectAtOnce(server);

        using var next = await server.ConnectAsync();
        await next.SendAsync(TestClient.Echo("unheard", 1));
        await Eventually.Holds(() => server.Host.PausedCount == 1, "it is kept");
        var closed = next.IsClosedByServerAsync();
        server.Time.Advance(TimeSpan.FromSeconds(1));

        await closed;
        Assert.Equal(AtOnce, server.Host.ConnectionCount);
        clients.ForEach(client => client.Dispose());
    }

    [Theory]
    [InlineData("max.connections", "1", "the maximum that max.connections allows")]
    [InlineData("max.connections.per.ip.overrides", "127.0.0.1:1", "the maximum that max.connections.per.ip allows")]
    [InlineData("listener.name.plaintext.max.connections", "1", "new clients must wait")]
    public async Task A_limit_that_is_set_while_the_node_runs_holds_for_the_next_client(string name, string value, string line)
    {
        var cluster = new ClusterState("c", ClusterImage.Empty);
        await using var server = new TestServer(live: new LiveOptions(new BrokerOptions(), cluster));
        using var first = await server.ConnectAsync();
        await first.SendAsync(TestClient.Echo("first", 1));
        Assert.Equal("first", await first.ReceiveEchoAsync());

        cluster.Image = cluster.Image.Apply(new ConfigChanged(ConfigResource.AllBrokers, name, value));

        // Who comes first may still be let in: the listener was waiting already, and names have to be resolved.
        var others = new List<TestClient>();
        var isTold = server.Log.SaysAsync(line);
        await Eventually.Holds(async () =>
        {
            others.Add(await server.ConnectAsync());
            return isTold.IsCompleted;
        });
        await isTold;
        others.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task A_rate_that_is_set_while_the_node_runs_holds_for_the_next_clients()
    {
        var cluster = new ClusterState("c", ClusterImage.Empty);
        await using var server = new TestServer(live: new LiveOptions(new BrokerOptions(), cluster));
        cluster.Image = cluster.Image.Apply(new ConfigChanged(ConfigResource.AllBrokers, "max.connection.creation.rate", "1"));

        var clients = await ConnectAtOnce(server);
        clients.Add(await server.ConnectAsync());

        await Eventually.Holds(() => server.Host.DelayedCount == 1, "the next one waits");
        clients.ForEach(client => client.Dispose());
    }

    private static async Task<List<TestClient>> ConnectAtOnce(TestServer server)
    {
        var clients = new List<TestClient>();
        for (var i = 0; i < AtOnce; i++)
        {
            clients.Add(await server.ConnectAsync());
        }

        await Eventually.Holds(() => server.Host.ConnectionCount == AtOnce, "all are in");
        return clients;
    }

    private static bool Later(TestServer server, bool isDone)
    {
        server.Time.Advance(TimeSpan.FromSeconds(isDone ? 0 : 1));
        return isDone;
    }
}
