using System.Net;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Network;
using ActorBroker.Server.Tests.Network;
using ActorBroker.Server.Tracking;

namespace ActorBroker.Server.Tests;

public sealed class TopicClientTableTests
{
    private const int MaxEntries = 8;

    private readonly ManualTime time = new();
    private readonly TopicTraffic orders = new();
    private readonly ConnectionInfo connection = Connect();
    private readonly TopicClientTable table;

    public TopicClientTableTests() => table = new(MaxEntries, time);

    [Fact]
    public void A_clients_connections_share_an_entry_whose_rate_covers_the_last_windows()
    {
        Write("shop", bytes: 1_000_000);
        Sweep(seconds: 10);
        Write("shop", bytes: 1_500);
        table.Record(Connect(), "shop", "orders", orders, isWrite: true, bytes: 500, records: 9);
        Sweep(seconds: 10);

        var client = Assert.Single(table.Read("orders").Clients);

        Assert.Equal(new("orders", true, "shop", "User:ANONYMOUS", "127.0.0.1", ByteRate: 200, RecordRate: 1, IdleMs: 10_000), client);
        Assert.Empty(table.Read("other").Clients);
    }

    [Fact]
    public void Idle_clients_and_those_of_deleted_topics_are_removed()
    {
        Write("idle");
        Sweep(TopicClientTable.Retention.TotalSeconds);
        Write("active");
        table.Record(connection, "active", "deleted", new TopicTraffic(), isWrite: false, bytes: 1, records: 0);

        Sweep(seconds: 1);

        Assert.Equal(["active orders"], table.Read(null).Clients.Select(static client => $"{client.ClientId} {client.Topic}"));
    }

    [Fact]
    public void A_full_table_reports_it_and_makes_room_for_active_clients()
    {
        for (var i = 0; i < 100; i++)
        {
            Write($"{i} {new string('x', 30_000)}");
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal((MaxEntries, false), (table.Read(null).Clients.Count, table.Read(null).IsComplete));
        Assert.All(table.Read(null).Clients, static client => Assert.InRange(client.ClientId.Length, 1, 400));
        Sweep(seconds: 1);
        Write("shop");

        Assert.Equal(
            ["2", "3", "4", "5", "6", "7", "shop"], table.Read(null).Clients.Select(static one => one.ClientId.Split(' ')[0]).Order());
        Sweep(TopicClientTable.Retention.TotalSeconds + 1);
        Assert.True(table.Read(null).IsComplete);
    }

    [Fact]
    public void Recording_a_known_client_allocates_nothing()
    {
        Write("shop");
        Write("shop");
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var i = 0; i < 10_000; i++)
        {
            Write("shop");
        }

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private static ConnectionInfo Connect() => new(1, new ListenerOptions(), new IPEndPoint(IPAddress.Loopback, 1), CancellationToken.None);

    private void Write(string clientId, int bytes = 1) => table.Record(connection, clientId, "orders", orders, isWrite: true, bytes, 1);

    private void Sweep(double seconds)
    {
        time.Advance(TimeSpan.FromSeconds(seconds));
        table.Sweep(traffic => traffic == orders);
    }
}
