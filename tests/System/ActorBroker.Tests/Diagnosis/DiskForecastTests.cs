using ActorBroker.Diagnosis;

namespace ActorBroker.Tests.Diagnosis;

public sealed class DiskForecastTests
{
    [Fact]
    public void Logs_that_grow_fill_the_disk_together() => Assert.Equal(TimeSpan.FromSeconds(10), DiskForecast.TimeUntilFull([new LogGrowth(0, 3, null), new LogGrowth(50, 7, null)], 100));

    [Fact]
    public void A_log_that_drops_old_records_stops_to_grow() => Assert.Equal(TimeSpan.FromSeconds(35), DiskForecast.TimeUntilFull([new LogGrowth(0, 2, null), new LogGrowth(10, 3, 40)], 100));

    [Fact]
    public void A_disk_with_room_for_all_is_never_full()
    {
        Assert.Null(DiskForecast.TimeUntilFull([new LogGrowth(10, 3, 40), new LogGrowth(0, 0.1, 50)], 100));
        Assert.Null(DiskForecast.TimeUntilFull([new LogGrowth(10, 0, null)], 100));
        Assert.Null(DiskForecast.TimeUntilFull([], 0));
    }
}
