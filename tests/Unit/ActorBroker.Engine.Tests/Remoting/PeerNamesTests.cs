using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Engine.Remoting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Engine.Tests.Remoting;

public sealed class PeerNamesTests : ILogger
{
    private static readonly IPAddress[] Old = [IPAddress.Parse("10.0.0.1")];
    private static readonly IPAddress[] New = [IPAddress.Parse("10.0.0.2")];

    private readonly ConcurrentQueue<string> warnings = [];
    private readonly PeerNames names;
    private TaskCompletionSource<IPAddress[]> response = new();
    private int lookups;

    public PeerNamesTests() => names = new(_ =>
    {
        Interlocked.Increment(ref lookups);
        return response.Task;
    }, TimeProvider.System);

    [Fact]
    public async Task Callers_share_the_first_lookup()
    {
        Task<IPAddress[]>[] callers = [ResolveAsync(), ResolveAsync()];
        response.SetResult(Old);

        Assert.Equal([Old, Old], await Task.WhenAll(callers));
        Assert.Equal(1, lookups);
    }

    [Fact]
    public async Task The_last_address_stands_in_until_a_slow_lookup_ends()
    {
        await LearnOldAddressAsync();

        Assert.Equal(Old, await ResolveAsync());
        response.SetResult(New);

        await Eventually.Holds(() => names.FindKnown("node-1") == New);
    }

    [Fact]
    public async Task The_last_address_outlasts_an_outage_which_is_logged_once()
    {
        await LearnOldAddressAsync();
        response.SetException(new SocketException((int)SocketError.TryAgain));

        Assert.Equal([Old, Old], [await ResolveAsync(), await ResolveAsync()]);
        await Eventually.Holds(() => !warnings.IsEmpty);
        Assert.Matches("^The DNS lookup of node-1 failed: .* 10.0.0.1", Assert.Single(warnings));
    }

    [Fact]
    public async Task A_name_that_no_longer_exists_loses_its_address()
    {
        await LearnOldAddressAsync();
        response.SetException(new SocketException((int)SocketError.HostNotFound));

        await Task.WhenAny(ResolveAsync());

        await Eventually.Holds(() => names.FindKnown("node-1") is null);
    }

    [Fact]
    public async Task An_unknown_name_fails_with_its_cause()
    {
        response.SetResult([]);

        var error = await Assert.ThrowsAsync<SocketException>(ResolveAsync);

        Assert.Equal("the DNS lookup of node-1 failed: it has no address", error.Message);
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
        warnings.Enqueue(format(state, error));

    private Task<IPAddress[]> ResolveAsync() => names.ResolveAsync("node-1", this);

    private async Task LearnOldAddressAsync()
    {
        response.SetResult(Old);
        await ResolveAsync();
        response = new();
    }
}
