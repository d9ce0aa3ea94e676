namespace ActorBroker.Server.Tests.Sharing;

/// <summary>Groups whose records have priorities.</summary>
public sealed class PriorityTests
{
    private const string Header = "priority";

    [Fact]
    public async Task Higher_priorities_are_delivered_first_among_those_that_wait()
    {
        await using var topic = await SharedTopic.Begin(("share.priority.header.name", Header), ("share.priority.window.records", "4"));
        await topic.Produce(
            new TextRecord(null, "none"), new TextRecord(null, "low", (Header, "1")), new TextRecord(null, "high", (Header, "9")), new TextRecord(null, "low", (Header, "1")), new TextRecord(null, "behind the window", (Header, "9")));

        Assert.Equal([(2, 2, 1)], await topic.Client.Acquire());
        Assert.Equal([(4, 4, 1)], await topic.Client.Acquire());
        Assert.Equal([(1, 1, 1), (3, 3, 1)], await topic.Client.Acquire());
        Assert.Equal([(0, 0, 1)], await topic.Client.Acquire());

        await topic.MoveLeader();
        Assert.Equal([(2, 2, 1)], await topic.AcquireFromNewLeader());
    }
}
