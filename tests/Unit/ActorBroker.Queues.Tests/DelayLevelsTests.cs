using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Tests;

public sealed class DelayLevelsTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(32)]
    [InlineData(5000)]
    [InlineData(86_400_001)]
    [InlineData(DelayLevels.MaxDelayMs)]
    public void A_message_waits_each_level_s_fixed_time_and_leaves_when_it_is_due(long delayMs)
    {
        var (schedule, nowMs) = (new MessageSchedule("/", "x", 1000 + delayMs, delayMs), 1000L);
        while (DelayLevels.Next(schedule, nowMs) is { } level)
        {
            var waitMs = DelayLevels.LeavesAt(schedule, level) - nowMs;
            Assert.True(level == 0 ? waitMs is > 0 and < 32 : waitMs == 1L << level);
            nowMs += waitMs;
        }

        Assert.Equal(schedule.DueMs, nowMs);
    }

    [Fact]
    public void A_late_message_skips_the_levels_whose_time_has_passed() =>
        Assert.Equal(7, DelayLevels.Next(new("/", "x", 5000, 5000), 4900));
}
