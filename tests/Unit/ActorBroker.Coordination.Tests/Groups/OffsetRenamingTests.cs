using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Groups;

/// <summary>A group with the offset 5 in a topic that had the name t, and whose coordinator gets no event when that changes.</summary>
public sealed class OffsetRenamingTests : ITopicRenames
{
    private static readonly TopicId Id = TopicId.NewRandom();

    private readonly GroupCore core;
    private string name = "t";

    public OffsetRenamingTests()
    {
        core = new("g", new GroupSettings { Renames = this });
        core.Apply(new GroupRecord.OffsetCommit("g", new("t", 0), new(new(5), LeaderEpoch.Unknown, "", 1) { TopicId = Id }));
        core.Step(new CoordinatorEvent.Loaded(), 1);
    }

    object? ITopicRenames.Version => name;

    [Fact]
    public void An_offset_is_read_under_the_new_name_before_it_has_moved()
    {
        name = "u";

        var reply = core.Step(new GroupRequest.FetchOffsets(default, null), 2).OfType<CoordinatorEffect<GroupRecord, GroupReply>.Reply>();

        var (_, fetched) = Assert.Single(reply);
        var offset = Assert.Single(((GroupReply.FetchOffsets)fetched).Offsets);
        Assert.Equal(("u", 5), (offset.Partition.Topic, offset.Offset.Value));
    }

    [Fact]
    public void A_commit_for_the_successor_does_not_overwrite_the_offset()
    {
        name = "u";
        var successor = new OffsetToCommit(new("t", 0), new(1), LeaderEpoch.Unknown, null) { TopicId = TopicId.NewRandom() };

        Run(new GroupRequest.CommitOffsets(default, -1, "", null, null, [successor]));

        Assert.Equal(["t:1", "u:5"], Stored());
    }

    [Fact]
    public void The_late_deletion_of_a_successor_does_not_drop_the_offset_of_the_undeleted_topic()
    {
        name = "u";
        Run(new CoordinatorEvent.Sweep());
        name = "t";

        Run(new CoordinatorEvent.TopicsDeleted(new HashSet<string> { "t" }));

        Assert.Equal(["t:5"], Stored());
    }

    (string Name, TopicId Id)? ITopicRenames.FindMoved(string stored, CommittedOffset offset) =>
        offset.TopicId == Id && stored != name ? (name, Id) : null;

    bool ITopicRenames.Exists(string topic) => topic == name;

    bool ITopicRenames.HasHistory(TopicId id) => id == Id;

    private IEnumerable<string> Stored() => core.Stored.Offsets.Select(static one => $"{one.Key.Topic}:{one.Value.Offset.Value}").Order();

    private void Run(CoordinatorEvent happened)
    {
        foreach (var write in core.Step(happened, 2).OfType<CoordinatorEffect<GroupRecord, GroupReply>.Write>())
        {
            Run(new CoordinatorEvent.WriteCompleted(write.WriteId, WriteOutcome.Written));
        }
    }
}
