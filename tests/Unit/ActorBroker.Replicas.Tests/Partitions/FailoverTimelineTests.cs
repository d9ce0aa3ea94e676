using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Partitions;

public sealed class FailoverTimelineTests
{
    private readonly FailoverTimeline timeline = new();

    [Fact]
    public void Only_the_first_of_each_step_counts()
    {
        timeline.Begin();

        for (var i = 0; i < 2; i++)
        {
            timeline.NoteTakeover();
            timeline.NoteClientTold();
            timeline.NoteAppend();
        }

        Assert.Matches(
            @"^this node led 2 more partition\(s\) after \d+ ms, the first append to them came after \d+ ms; the first client was notified after \d+ ms$", timeline.End());
        Assert.Equal((1, 1), (timeline.UntilTold.Count, timeline.UntilAppended.Count));
    }

    [Fact]
    public void What_came_before_a_fail_over_does_not()
    {
        timeline.NoteTakeover();
        timeline.NoteClientTold();

        timeline.Begin();

        Assert.Equal("this node took over no partition; no client has requested the new leaders from this node", timeline.End());
        Assert.Equal(0, timeline.UntilTold.Count);
    }
}
