using ActorBroker.Coordination;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Node.Status;

/// <summary>Asks this node's coordinators why groups are as they are.</summary>
internal sealed class GroupReporter(ClusterState cluster, GroupCoordinators groups, TimeProvider time)
{
    public async Task<GroupReport> ReportAsync(string groupId)
    {
        var reply = await groups.AskAsync<GroupReply.Explain>(groupId, new GroupRequest.Explain(CoordinatorCall.NextToken())).ConfigureAwait(false);
        var report = new GroupReport(groupId, groups.LeaderOf(groupId).Value, reply.Error == CoordinatorError.None ? null : reply.Error.ToString());
        return reply.Explanation is not { } group ? report : report with
        {
            Type = group.Type.ToString().ToLowerInvariant(),
            State = group.State.ToString(),
            Epoch = group.Epoch,
            Obstacle = group.Obstacle,
            Members = [.. group.Members.Select(Of)],
            Rebalances = [.. group.Rebalances.Select(Of)],
            Departures = [.. group.Departures.Select(static one => new DepartureReport(DateTimeOffset.FromUnixTimeMilliseconds(one.AtMs), one.MemberId, CauseOf(one.Cause)))],
        };
    }

    private MemberReport Of(MemberExplanation member) => new(
        member.MemberId, member.InstanceId, member.ClientId, member.ClientHost, At(member.HeardOfMs), HasTo(member), At(member.MissingUntilMs), member.WaitsFor);

    private string? HasTo(MemberExplanation member) => member.Missing switch
    {
        MissingStep.None => null,
        MissingStep.Join => "rejoin",
        MissingStep.Assign => "assign the partitions",
        MissingStep.Sync => MemberReport.ToSync,
        MissingStep.GiveUp => MemberReport.ToGiveUp(member.GivesUp.Select(NameOf)),
        MissingStep.Heartbeat => MemberReport.ToAsk,
        _ => member.Missing.ToString(),
    };

    private RebalanceReport Of(PastRebalance rebalance) => new(
        DateTimeOffset.FromUnixTimeMilliseconds(rebalance.BeganMs),
        ((rebalance.EndedMs ?? time.GetUtcNow().ToUnixTimeMilliseconds()) - rebalance.BeganMs) / 1000.0,
        rebalance.EndedMs is null, rebalance.IsInterrupted, CauseOf(rebalance.Cause), rebalance.MemberIds, rebalance.Members);

    private static string CauseOf(RebalanceCause cause) => cause switch
    {
        RebalanceCause.MemberJoined => "joined",
        RebalanceCause.MemberLeft => "left",
        RebalanceCause.MemberSilent => "timed out: no heartbeat within the session timeout",
        RebalanceCause.MemberLate => "timed out: missed the rebalance timeout",
        RebalanceCause.MemberFenced => "fenced: another client joined with the same instance id",
        RebalanceCause.MemberRemoved => "removed by an administrator",
        RebalanceCause.MemberRefused => "rejected: the group has reached its maximum size",
        RebalanceCause.MemberChanged => "rejoined with a different subscription, or as the leader",
        RebalanceCause.TasksReassigned => "a warm-up task caught up, or topics or settings changed",
        RebalanceCause.Steered => "an operator paused, resumed or moved partitions",
        RebalanceCause.TopicsChanged => "topics or partitions changed",
        RebalanceCause.CoordinatorStarted => "the coordinator changed",
        RebalanceCause.NotStored => "the assignment could not be stored",
        _ => cause.ToString(),
    };

    private string NameOf(TopicIdPartition partition) => $"{cluster.Image.FindTopic(partition.TopicId)?.Name ?? partition.TopicId.ToString()}-{partition.Partition}";

    private static DateTimeOffset? At(long? unixMs) => unixMs is { } known and < long.MaxValue ? DateTimeOffset.FromUnixTimeMilliseconds(known) : null;
}
