using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>One consumer group on a clock of its own. Partitions are written as <c>t:0,1 u:3</c>.</summary>
internal sealed class ConsumerFixture
{
    public ConsumerFixture(ConsumerGroupSettings? settings = null, IGroupAssignor? assignor = null)
    {
        Settings = settings ?? ConsumerGroupSettings.Default with { AssignmentIntervalMs = 0 };
        Topics.Set("t", 4);
        Group = new GroupHarness(null, new ConsumerGroupKind(Topics, [assignor ?? Assignor, new TurnAssignor("other")], _ => Settings));
    }

    public TestCatalog Topics { get; } = new();

    public TurnAssignor Assignor { get; } = new();

    public ConsumerGroupSettings Settings { get; set; }

    public GroupHarness Group { get; }

    public static Func<RequestToken, GroupRequest> Request(
        string memberId, int epoch, string[]? topics = null, string? expression = null, PartitionSet? owned = null, string? instance = null, int rebalanceMs = -1, string? assignor = null) =>
        token => new ConsumerHeartbeat(token, memberId, epoch, instance, null, "client", "/127.0.0.1", rebalanceMs, topics, expression, assignor, owned);

    public ConsumerHeartbeatReply Join(string memberId, string[]? topics = null, string? instance = null, string? expression = null, string? assignor = null, int rebalanceMs = 60_000) =>
        Group.Call<ConsumerHeartbeatReply>(Request(memberId, 0, topics ?? (expression is null ? ["t"] : null), expression, PartitionSet.Empty, instance, rebalanceMs, assignor));

    /// <param name="owned">Null when the member does not say.</param>
    public ConsumerHeartbeatReply Beat(string memberId, int epoch, string? owned = null, string? instance = null) =>
        Group.Call<ConsumerHeartbeatReply>(Request(memberId, epoch, owned: owned is null ? null : Set(owned), instance: instance));

    public DescribedConsumerGroup Describe() => Group.Call<DescribedConsumerGroup>(static token => new DescribeConsumerGroup(token));

    public PartitionSet Set(string text) => PartitionSet.Of(text.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(topic =>
        topic.Split(':')[1].Split(',').Select(partition => new TopicIdPartition(Topics.Find(topic.Split(':')[0])!.Id, int.Parse(partition)))));

    /// <summary>Null for a member that was not told any.</summary>
    public string? Text(PartitionSet? partitions) => partitions is null ? null
        : string.Join(' ', partitions.Topics.Select(topic => $"{Topics.Find(topic)?.Name}:{string.Join(',', partitions[topic])}").Order());

    /// <summary>Does what the group asked for: looks for the topics of its regular expressions.</summary>
    public void Resolve()
    {
        var task = Assert.IsType<ResolveExpressions>(Group.Tasks.Dequeue());
        Group.Step(new ExpressionsResolved(
            task.Expressions.ToDictionary(static text => text, text => Topics.Names.Where(TopicExpression.Parse(text, out _)!.Matches).Order(StringComparer.Ordinal).ToImmutableArray()), Topics.Version));
    }
}
