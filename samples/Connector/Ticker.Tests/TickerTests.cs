using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using Xunit;

namespace Ticker.Tests;

public sealed class TickerTests
{
    [Fact]
    public async Task A_restart_continues_after_the_last_committed_tick()
    {
        await using var source = new SourceHarness(
            () => PluginHarness.Create<TickerSourceConnector>(new() { ["topic"] = "ticks", ["interval.ms"] = "1" }));
        await source.ReadAsync(2);
        await source.CommitAsync();
        await source.ReadAsync(5);

        await source.StopAsync();

        var next = Assert.Single(await source.ReadAsync(1));
        Assert.Equal(3L, Assert.IsType<ConnectStruct>(next.Value.Value)["number"]);
    }

    [Fact]
    public void The_topic_is_required()
    {
        var error = Assert.Throws<PluginSettingsException>(() => PluginHarness.Create<TickerSourceConnector>([]));

        Assert.Equal("topic", Assert.Single(error.Errors).Setting);
    }
}
