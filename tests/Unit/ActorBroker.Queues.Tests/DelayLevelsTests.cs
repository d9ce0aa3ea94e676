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
    public void A_shortened_schedule_keeps_its_due_time_and_is_not_late_again()
    {
        var random = new Random(1);
        for (var round = 0; round < 10_000; round++)
        {
            var delayMs = random.NextInt64(1, 1L << random.Next(1, 40));
            var (schedule, nowMs) = (new MessageSchedule("/", "x", delayMs, delayMs), random.NextInt64(delayMs));
            var level = DelayLevels.Next(schedule, 0)!.Value;
            if (DelayLevels.IsLate(schedule, level, nowMs))
            {
                var shortened = DelayLevels.Shorten(schedule, nowMs);
                var next = DelayLevels.Next(shortened, nowMs)!.Value;
                Assert.True(shortened.DueMs == delayMs && next <= level && !DelayLevels.IsLate(shortened, next, nowMs));
            }
        }
    }

    [Fact]
    public void A_late_message_skips_the_levels_whose_time_has_passed() =>
        Assert.Equal(7, DelayLevels.Next(new("/", "x", 5000, 5000), 4900));
}
