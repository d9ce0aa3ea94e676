using ActorBroker.Model;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Services.Tests;

public sealed class TimeoutTests
{
    private readonly FakeTimeProvider time = new();

    [Fact]
    public void A_timeout_follows_its_clock_when_it_is_extended()
    {
        using var timeout = time.Timeout(60_000);
        timeout.CancelAfter(120_000);

        time.Advance(TimeSpan.FromSeconds(119));
        Assert.False(timeout.IsCancellationRequested);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(timeout.IsCancellationRequested);
    }

    [Fact]
    public void A_timeout_follows_its_token_until_it_is_disposed()
    {
        using var outer = new CancellationTokenSource();
        using var linked = time.Timeout(60_000, outer.Token);
        var disposed = time.Timeout(60_000, outer.Token);
        disposed.Dispose();

        outer.Cancel();

        Assert.True(linked.IsCancellationRequested);
        Assert.False(disposed.IsCancellationRequested);
    }
}
