using ActorBroker.Connectors.Postgres.Capture;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class SlotDelayTests
{
    private readonly SlotDelay delay = new(TimeSpan.FromSeconds(1000));

    [Fact]
    public void An_lsn_is_reported_once_it_has_been_stored_for_the_delay() =>
        Assert.Equal([0, 0, 0, 1, 2], [At(0, 1), At(500, 2), At(995, 2), At(1000, 2), At(1500, 2)]);

    [Fact]
    public void The_last_lsn_of_a_burst_is_reported_too() => Assert.Equal([0, 0, 0, 2], [At(0, 1), At(1, 2), At(10, 2), At(1010, 2)]);

    [Fact]
    public void Some_reports_have_no_position_so_that_the_server_can_shut_down() =>
        Assert.Equal([0, 1, 0, 1], [At(0, 1), At(1000, 2), At(1003, 2), At(1005, 2)]);

    private long At(int seconds, long stored) => delay.LsnToReport(stored, TimeSpan.FromSeconds(seconds));
}
