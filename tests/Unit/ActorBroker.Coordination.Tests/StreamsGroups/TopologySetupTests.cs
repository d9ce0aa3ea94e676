using ActorBroker.Coordination.StreamsGroups;

namespace ActorBroker.Coordination.Tests.StreamsGroups;

/// <summary>How many partitions the application's own topics get, and which topologies cannot be run.</summary>
public sealed class TopologySetupTests : StreamsFixture
{
    public TopologySetupTests() => Topics.Set("two", 2);

    [Fact]
    public void A_topic_between_parts_has_as_many_partitions_as_its_writer_reads()
    {
        var reply = Join(Part("0", ["in", "two"], sinks: ["middle"]), Part("1", [], repartitioned: [Own("middle")], sinks: ["end"]), Part("2", [], repartitioned: [Own("end")], changelogs: [Own("kept")]));

        Assert.Equal([("end", 4), ("kept", 4), ("middle", 4)], Missing(reply));
        Assert.Equal("Internal topics are missing: end, kept, middle", Assert.Single(reply.Status).Detail);
    }

    [Fact]
    public void Copartitioned_topics_go_by_those_from_outside()
    {
        var reply = Join(Part("0", ["in"], sinks: ["middle"]), Part("1", ["two"], repartitioned: [Own("middle")], copartitioned: [new CopartitionGroup([0], [], [0])]));
        Assert.Equal([("middle", 2)], Missing(reply));

        Topics.Set("middle", 2);
        Assert.Equal("0_0 0_1 0_2 0_3 1_0 1_1 / ", Told(Beat("a", 2)).Tasks);
    }

    [Theory]
    [InlineData(0, 4)]
    [InlineData(3, 3)]
    public void Copartitioned_topics_of_the_application_go_by_the_one_that_is_settled_or_by_the_largest(int settled, int expected)
    {
        var reply = Join(
            Part("0", ["in"], sinks: ["left"]), Part("1", ["two"], sinks: ["right"]),
            Part("2", [], repartitioned: [Own("left"), Own("right", settled)], copartitioned: [new CopartitionGroup([], [], [0, 1])]));

        Assert.Equal([("left", expected), ("right", expected)], Missing(reply));
    }

    [Fact]
    public void Topologies_that_contradict_themselves_are_refused_and_leave_no_group()
    {
        Refuses("never used as a sink topic", Part("0", ["in"], repartitioned: [Own("r")]));
        Refuses("loops", Part("0", [], repartitioned: [Own("r")], sinks: ["s"]), Part("1", [], repartitioned: [Own("s")], sinks: ["r"]));
        Refuses("No source topics", Part("0", []));
        Refuses("more than once", Part("0", ["in"]), Part("0", ["two"]));
        Refuses("does not have", Part("0", ["in"], copartitioned: [new CopartitionGroup([1], [], [])]));
        Topics.Set("wide", 10_000);
        Refuses("has 110000 tasks", [.. Enumerable.Range(0, 11).Select(static i => Part($"{i}", ["wide"]))]);
        Assert.Empty(Group.Log);
    }

    /// <summary>Looking at all parts for each of them would take minutes.</summary>
    [Fact]
    public void A_long_chain_of_parts_is_settled_also_when_each_waits_for_the_next()
    {
        const int Length = 20_000;
        var reply = Join([
            .. Enumerable.Range(0, Length).Select(static i => Part($"{i:D5}", [], repartitioned: [Own($"t{i + 1}")], sinks: [$"t{i}"])),
            Part("last", ["in"], sinks: [$"t{Length}"])]);

        Assert.Equal(CoordinatorError.None, reply.Error);
        Assert.Equal(Length, Missing(reply).Count(static topic => topic.Item2 == 4));
    }

    private static IEnumerable<(string, int)> Missing(StreamsHeartbeatReply reply) => reply.MissingTopics.Select(static topic => (topic.Name, topic.Partitions));

    private StreamsHeartbeatReply Join(params Subtopology[] parts) => Join("a", topology: new StreamsTopology(1, [.. parts]));

    private void Refuses(string because, params Subtopology[] parts)
    {
        var reply = Join(parts);
        Assert.Equal(CoordinatorError.StreamsInvalidTopology, reply.Error);
        Assert.Contains(because, reply.Message, StringComparison.Ordinal);
    }
}
