using System.Net;
using System.Net.Sockets;
using ActorBroker.Harness;
using Akka.Actor;

namespace ActorBroker.Membership.Tests;

public sealed class AddressProbeTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    /// <summary>For answers that come at once, however long a busy machine takes to notice them.</summary>
    private static readonly TimeSpan Patient = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task An_address_where_nobody_listens_refuses() => Assert.True(await AddressProbe.IsRefusedAsync(At(FreePorts.One()), Patient));

    [Fact]
    public async Task A_process_that_listens_has_not_ended_even_if_it_accepts_nobody()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = At(((IPEndPoint)listener.LocalEndpoint).Port);

        await Eventually.Holds(async () => await AddressProbe.LookAsync(address, Limit) == AddressState.Listens, "the listener is seen");
        Assert.False(await AddressProbe.IsRefusedAsync(address, Limit));
    }

    /// <summary>Within a tenth of a second; on a busy machine the listener may stop later than that, and another one is tried.</summary>
    [Fact]
    public Task A_listener_that_goes_away_meanwhile_is_noticed() => Eventually.Holds(
        async () =>
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var refused = AddressProbe.IsRefusedAsync(At(((IPEndPoint)listener.LocalEndpoint).Port), Limit);
            listener.Stop();
            return await refused;
        },
        "a listener that goes away is noticed");

    [Fact]
    public async Task A_name_without_an_address_says_nothing() =>
        Assert.Equal(AddressState.Silent, await AddressProbe.LookAsync(new Address("akka.tcp", "test", "nosuch.invalid", 1), Limit));

    [Fact]
    public async Task An_address_without_a_host_says_nothing() => Assert.Equal(AddressState.Silent, await AddressProbe.LookAsync(new Address("akka", "test"), Limit));

    private static Address At(int port) => new("akka.tcp", "test", "127.0.0.1", port);
}
