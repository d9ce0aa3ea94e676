using ActorBroker.Client;
using ActorBroker.Mirroring.Following;

namespace ActorBroker.Mirroring.Tests.Following;

public sealed class FollowingRulesTests
{
    [Theory]
    [InlineData("a|b", "", "ab", null)]
    [InlineData("a|b", "east.", "b", "east.b")]
    [InlineData("a", "", "_schemas", "_schemas")]
    [InlineData("a", "east.", "_schemas", null)]
    [InlineData(".*", "east.", "__consumer_offsets", null)]
    [InlineData(".*", "__", "consumer_offsets", null)]
    [InlineData(".*", "", "_actorbroker-connect-configs", null)]
    [InlineData(".*", "east.", "_actorbroker-connect-configs", null)]
    [InlineData(".*", "", "north._actorbroker-connect-configs", null)]
    [InlineData(".*", "", "_confluent-ksql-actorbroker_query_CTAS_A_1-Aggregate-changelog", null)]
    public void Topics_are_selected_by_their_whole_name(string pattern, string prefix, string topic, string? expected) =>
        Assert.Equal(expected, new LinkScope(new("source.invalid:9092", pattern) { Prefix = prefix }, new()).LocalNameOf(topic));

    [Theory]
    [InlineData(3, "2")]
    [InlineData(2, "1")]
    [InlineData(1, "1")]
    public void The_minimum_of_in_sync_replicas_fits_a_smaller_cluster(int replicas, string expected) =>
        Assert.Equal(expected, MirrorSettings.Initial([new("min.insync.replicas", "2", false)], 3, replicas)["min.insync.replicas"]);

    [Theory]
    [InlineData("min.insync.replicas")]
    [InlineData("leader.replication.throttled.replicas")]
    [InlineData("remote.storage.enable")]
    [InlineData("confluent.placement.constraints")]
    public void Settings_that_depend_on_the_cluster_are_not_followed(string name) =>
        Assert.Empty(MirrorSettings.Changes([new(name, "2", true)], new Dictionary<string, string> { [name] = "1" }));

    [Theory]
    [InlineData(-1, -1, false, false)]
    [InlineData(-1, -1, true, true)]
    [InlineData(0, -1, false, true)]
    [InlineData(2, 3, true, false)]
    [InlineData(-1, 3, true, false)]
    [InlineData(3, 3, true, true)]
    public void Local_progress_counts_unless_it_may_predate_a_truncation(int epoch, int truncateEpoch, bool hadMembers, bool expected)
    {
        var local = new CommittedOffset(new("orders", 0), 5, epoch, "", default);

        Assert.Equal(expected, MirrorOffsetRules.IsLocalProgress(local, new() { TruncateEpoch = truncateEpoch }, hadMembers));
    }
}
