using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt;

public sealed class OffsetBacklogTests
{
    [Fact]
    public void A_long_backlog_stays_small_and_covers_every_message()
    {
        var (random, backlog, added) = (new Random(1), new OffsetBacklog(), new List<StreamOffset>());
        for (var offset = 0L; added.Count < 20_000; offset += random.Next(1, 500))
        {
            added.Add(new(random.Next(3), offset));
            backlog.Add(added[^1]);
        }

        Assert.Equal(added.Count, backlog.Count);
        Assert.InRange(backlog.Ranges.Count, 3, 256);
        foreach (var next in added)
        {
            var range = backlog.FirstFrom(next.Stream)!.Value;
            Assert.True(range.Stream == next.Stream && range.First <= next.Offset && next.Offset < range.End);
            backlog.Take(next);
        }

        Assert.Equal((true, 0), (backlog.IsEmpty, backlog.Count));
    }

    [Fact]
    public void A_replay_adds_nothing_twice()
    {
        var backlog = new OffsetBacklog();
        foreach (var offset in (long[])[3, 4, 9, 3, 4, 9, 10])
        {
            backlog.Add(new StreamOffset(0, offset));
        }

        Assert.Equal([new(0, 3, 5, 2), new(0, 9, 11, 2)], backlog.Ranges);
    }
}
