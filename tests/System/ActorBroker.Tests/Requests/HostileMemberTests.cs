using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using static ActorBroker.Tests.Requests.ConsumerCalls;

namespace ActorBroker.Tests.Requests;

/// <summary>Members that want too much or come in crowds, over real connections: they are answered as by Kafka and soon, and so is everybody else.</summary>
public sealed class HostileMemberTests(RunningNode node) : IClassFixture<RunningNode>
{
    public static TheoryData<string> TooLargeExpressions => [new string('(', 32_767), new string('a', 32_767), "a{1000}{1000}", "(((a{100}){100}){100}){100}", "[[:alpha:]"];

    [Theory]
    [MemberData(nameof(TooLargeExpressions))]
    public async Task Expressions_that_are_none_or_too_large_are_refused(string expression)
    {
        using var connection = Connect(node);

        await Eventually.Holds(() => Beat(connection, "too-large", "m", 0, expression: expression).ErrorCode == ErrorCode.InvalidRegularExpression);
    }

    [Fact]
    public async Task An_expression_that_takes_for_ever_elsewhere_holds_up_nobody()
    {
        using var connection = Connect(node);
        Create(connection, new string('a', 249));
        await Eventually.Holds(() => Beat(connection, "evil", "m", 0, expression: "(a*)*(a|aa)+(a|a?)+b|a{249}").ErrorCode == ErrorCode.None, "the member joins");

        await Eventually.Holds(() => Beat(connection, "evil", "m", 0).Assignment?.TopicPartitions.Count == 1, "the expression is resolved");
    }

    [Fact]
    public void A_subscription_that_no_record_can_hold_is_refused()
    {
        using var connection = Connect(node);
        var names = Enumerable.Range(0, 100_000).Select(static i => $"topic-that-is-not-there-{i}").ToList();

        Assert.Equal(ErrorCode.UnknownServerError, Beat(connection, "greedy", "m", 0, names).ErrorCode);
        var share = new ShareGroupHeartbeatRequest { GroupId = "greedy-share", MemberId = "m", SubscribedTopicNames = names };
        Assert.Equal(ErrorCode.UnknownServerError, connection.Call<ShareGroupHeartbeatResponse>(share, 1).ErrorCode);
        var streams = new StreamsGroupHeartbeatRequest
        {
            GroupId = "greedy-streams", MemberId = "m", RebalanceTimeoutMs = 1_000, ProcessId = "p", ActiveTasks = [], StandbyTasks = [], WarmupTasks = [],
            Topology = new() { Epoch = 1, Subtopologies = [new() { SubtopologyId = "0", SourceTopics = names }] },
        };
        Assert.Equal(ErrorCode.UnknownServerError, connection.Call<StreamsGroupHeartbeatResponse>(streams, 0).ErrorCode);
    }

    [Theory]
    [InlineData(int.MaxValue, ErrorCode.StreamsInvalidTopology)]
    [InlineData(50_000, ErrorCode.None)]
    [InlineData(-1, ErrorCode.None)]
    public async Task Topics_that_an_application_cannot_have_are_not_made(int partitions, ErrorCode error)
    {
        using var connection = Connect(node);
        var source = $"streams-in{partitions}";
        Create(connection, source);
        var join = new StreamsGroupHeartbeatRequest
        {
            GroupId = $"application{partitions}", MemberId = "m", RebalanceTimeoutMs = 1_000, ProcessId = "p", ActiveTasks = [], StandbyTasks = [], WarmupTasks = [],
            Topology = new()
            {
                Epoch = 1,
                Subtopologies =
                [
                    new() { SubtopologyId = "0", SourceTopics = [source], RepartitionSinkTopics = [$"own{partitions}"] },
                    new() { SubtopologyId = "1", RepartitionSourceTopics = [new() { Name = $"own{partitions}", Partitions = partitions }] },
                ],
            },
        };
        StreamsGroupHeartbeatResponse answer = new();
        await Eventually.Holds(() => (answer = connection.Call<StreamsGroupHeartbeatResponse>(join, 0)).ErrorCode == error, "the member is answered", () => $"{answer.ErrorCode} {answer.ErrorMessage}");

        Assert.Empty(answer.ActiveTasks ?? []);
        if (error == ErrorCode.None)
        {
            await Eventually.Holds(() => (answer = connection.Call<StreamsGroupHeartbeatResponse>(join, 0)).Status!.Exists(static status => status.StatusDetail.Contains("Creation failed") || status.StatusDetail.Contains("different number of partitions")),
                "the member is told why");
        }
    }

    [Theory]
    [InlineData(99, ErrorCode.FencedMemberEpoch)]
    [InlineData(int.MaxValue, ErrorCode.FencedMemberEpoch)]
    [InlineData(-2, ErrorCode.InvalidRequest)]
    [InlineData(int.MinValue, ErrorCode.InvalidRequest)]
    public async Task Epochs_that_a_member_was_not_told_are_refused(int epoch, ErrorCode error)
    {
        using var connection = Connect(node);
        var group = $"epochs{epoch}";
        await Join(connection, group, "m", "nothing");

        Assert.Equal(error, Beat(connection, group, "m", epoch).ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, Beat(connection, group, "nobody", 1).ErrorCode);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Ten_thousand_members_of_one_group_get_each_partition_once()
    {
        const int Members = 10_000;
        const int Partitions = 100;

        // On a busy machine, a round of heartbeats can outlast the default session, and the time to give up a partition.
        const int TimeoutMs = 600_000;
        await using var own = new RunningNode
        {
            Settings = [$"group.consumer.max.session.timeout.ms={TimeoutMs}", $"group.consumer.session.timeout.ms={TimeoutMs}"],
        };
        await own.InitializeAsync();
        using var connection = Connect(own);
        Create(connection, "crowded", Partitions);
        await Join(connection, "crowd", "m0", "crowded");
        var epochs = new int[Members];
        var owned = new ConsumerGroupHeartbeatResponse.AssignmentData?[Members];
        List<int> OwnedBy(int member) => [.. (owned[member]?.TopicPartitions ?? []).SelectMany(static topic => topic.Partitions)];

        async Task<bool> RunRoundAsync()
        {
            var sending = Task.Run(() => Enumerable.Range(0, Members).ToList().ForEach(member =>
            {
                var heartbeat = Heartbeat("crowd", $"m{member}", epochs[member], ["crowded"], owned: owned[member]);
                heartbeat.RebalanceTimeoutMs = TimeoutMs;
                connection.Send(heartbeat, ConsumerCalls.Version);
            }));
            for (var member = 0; member < Members; member++)
            {
                connection.Receive<ConsumerGroupHeartbeatResponse>(ConsumerCalls.Version, out var answer);
                Assert.Equal(ErrorCode.None, answer.ErrorCode);
                epochs[member] = answer.MemberEpoch;
                owned[member] = answer.Assignment ?? owned[member];
            }

            await sending;
            // Until the group is assigned anew, the first member has all of them.
            return epochs.Distinct().Count() == 1 && OwnedBy(0).Count <= 1
                && Enumerable.Range(0, Members).Sum(member => OwnedBy(member).Count) == Partitions;
        }

        // Joining, revoking and acknowledging take a round each. On a busy machine, these alone can outlast the deadline.
        for (var round = 0; round < 3; round++)
        {
            await RunRoundAsync();
        }

        await Eventually.Holds(RunRoundAsync, "all members have their assignment");

        Assert.Equal(Enumerable.Range(0, Partitions), Enumerable.Range(0, Members).SelectMany(OwnedBy).Order());
        Assert.All(Enumerable.Range(0, Members), member => Assert.InRange(OwnedBy(member).Count, 0, 1));
    }
}
