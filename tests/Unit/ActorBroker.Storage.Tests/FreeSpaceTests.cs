using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Tests;

public sealed class FreeSpaceTests
{
    private const long Hour = 3_600_000;

    private readonly FreeSpace space = new();

    [Fact]
    public void A_disk_that_fills_has_a_date()
    {
        for (var hour = 0; hour <= 5; hour++)
        {
            space.Note(1_000 - hour * 10, hour * Hour);
        }

        Assert.Equal(950, space.AvailableBytes);
        Assert.Equal(90 * 3_600, space.SecondsUntilFull(reserve: 50));
    }

    [Fact]
    public void A_disk_that_does_not_fill_has_none()
    {
        space.Note(1_000, 0);
        space.Note(1_200, Hour);

        Assert.Equal(FreeSpace.Never, space.SecondsUntilFull(0));
    }

    [Fact]
    public void A_moment_tells_nothing()
    {
        space.Note(1_000, 0);
        space.Note(10, 1_000);

        Assert.Equal(FreeSpace.Never, space.SecondsUntilFull(0));
    }

    [Fact]
    public void Only_the_last_day_counts()
    {
        for (var hour = 0; hour <= 48; hour++)
        {
            // The first day takes a thousand an hour, the second one ten.
            space.Note(hour <= 24 ? 100_000 - hour * 1_000 : 76_000 - (hour - 24) * 10, hour * Hour);
        }

        Assert.InRange(space.SecondsUntilFull(0), 75_760 / 11 * 3_600, 75_760 / 9 * 3_600);
    }
}
