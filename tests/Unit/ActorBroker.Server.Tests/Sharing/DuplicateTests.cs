namespace ActorBroker.Server.Tests.Sharing;

/// <summary>Groups that get a record once, however often it was produced.</summary>
public sealed class DuplicateTests
{
    private const string Header = "id";
    private const sbyte Accept = 1;

    /// <param name="ageMinutes">How old the records are: they may have been there before the group.</param>
    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task The_first_record_with_an_id_is_delivered_also_by_the_next_leader(int ageMinutes)
    {
        await using var topic = await SharedTopic.Begin(("share.duplicate.detection.header.name", Header), ("share.auto.offset.reset", "earliest"));
        topic.Age = TimeSpan.FromMinutes(ageMinutes);
        await topic.Produce(new TextRecord(null, "1", (Header, "a")), new TextRecord(null, "2", (Header, "b")), new TextRecord(null, "3", (Header, "a")), new TextRecord(null, "4"), new TextRecord(null, "5"));

        // A fetch without a wait gives the first load of the state only a second.
        Assert.Equal([(0, 1, 1), (3, 4, 1)], await topic.Client.Acquire(maxWaitMs: 60_000));
        await topic.Client.Acknowledge(0, 1, Accept);
        await topic.Client.Acknowledge(3, 3, Accept);

        await topic.MoveLeader();
        await topic.Produce(new TextRecord(null, "6", (Header, "a")), new TextRecord(null, "7", (Header, "c")), new TextRecord(null, "8", (Header, "b")));

        Assert.Equal([(4, 4, 1), (6, 6, 1)], await topic.AcquireFromNewLeader());
    }

    [Fact]
    public async Task A_record_behind_very_many_duplicates_is_found()
    {
        await using var topic = await SharedTopic.Begin(("share.duplicate.detection.header.name", Header));
        var large = new string('x', 263_000); // each is read by itself
        await topic.Produce([.. Enumerable.Range(0, 140).Select(_ => new TextRecord(null, large, (Header, "a"))), new TextRecord(null, "last")]);

        Assert.Equal([(0, 0, 1)], await topic.Client.Acquire(maxWaitMs: 60_000));
        Assert.Equal([(140, 140, 1)], await topic.Client.Acquire(maxWaitMs: 60_000));
    }
}
