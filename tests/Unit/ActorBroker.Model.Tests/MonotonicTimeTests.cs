namespace ActorBroker.Model.Tests;

public sealed class MonotonicTimeTests
{
    private readonly Clock clock = new();

    [Fact]
    public void The_difference_of_two_moments_is_the_time_between_them_in_whole_milliseconds()
    {
        var before = MonotonicTime.Of(clock);
        clock.Ticks += 1_500 * TimeSpan.TicksPerMillisecond + 9_999;

        Assert.Equal(1_500, MonotonicTime.Of(clock) - before);
        Assert.Equal(-1_500, before - MonotonicTime.Of(clock));
    }

    [Fact]
    public void A_clock_may_count_in_any_unit()
    {
        var system = MonotonicTime.Of(TimeProvider.System);

        Assert.InRange(MonotonicTime.Of(TimeProvider.System) - system, 0, 60_000);
        Assert.Equal(MonotonicTime.Zero + 20, MonotonicTime.Of(clock));
    }

    [Fact]
    public void Moments_are_in_the_order_in_which_they_come()
    {
        var (first, second) = (MonotonicTime.Of(clock), MonotonicTime.Of(clock) + 1);

        Assert.True(first < second && first <= second && second > first && second >= first);
        Assert.False(second < first || second <= first || first > second || first >= second);
        Assert.Equal([first, second], new[] { second, first }.Order());
        Assert.Equal(second, MonotonicTime.Max(first, second));
        Assert.Equal(second, MonotonicTime.Max(second, first));
    }

    [Fact]
    public void No_moment_is_before_the_beginning_of_the_clock()
    {
        Assert.Equal(default, MonotonicTime.Zero);
        Assert.True(MonotonicTime.Of(TimeProvider.System) >= MonotonicTime.Zero);
    }

    [Fact]
    public void Adding_the_longest_duration_does_not_wrap() => Assert.True(MonotonicTime.Zero + 5 + long.MaxValue > MonotonicTime.Zero + 5);

    [Fact]
    public void Setting_the_wall_clock_changes_nothing()
    {
        var before = MonotonicTime.Of(clock);
        clock.WallClock -= TimeSpan.FromHours(1);

        Assert.Equal(before, MonotonicTime.Of(clock));
    }

    private sealed class Clock : TimeProvider
    {
        public long Ticks { get; set; } = 20 * TimeSpan.TicksPerMillisecond;

        public DateTimeOffset WallClock { get; set; } = DateTimeOffset.UnixEpoch + TimeSpan.FromDays(20_000);

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Ticks;

        public override DateTimeOffset GetUtcNow() => WallClock;
    }
}
