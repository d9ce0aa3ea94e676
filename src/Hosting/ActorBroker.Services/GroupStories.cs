using ActorBroker.Node.Status;
using ActorBroker.WebConsole;

namespace ActorBroker.Services;

/// <summary>Tells for people what a coordinator knows of a group.</summary>
internal static class GroupStories
{
    public static GroupStory Of(GroupReport report, DateTimeOffset now) => new(
        [.. report.Rebalances.Select(Of).Concat(report.Departures.Select(static one => new GroupEvent(one.At.ToUnixTimeMilliseconds(), [one.MemberId], one.Cause, null, null))).OrderByDescending(static one => one.AtMs)],
        [.. report.Obstacle is { } obstacle ? [obstacle] : Array.Empty<string>(), .. report.Members.Where(static member => member.HasTo is not null)
            .Select(member => Sentence(member, now))]);

    private static GroupEvent Of(RebalanceReport rebalance) => new(
        rebalance.BeganAt.ToUnixTimeMilliseconds(), rebalance.MemberIds, rebalance.Cause,
        rebalance.IsUnderWay ? "under way" : rebalance.IsInterrupted ? "interrupted" : "done", (long)(rebalance.Seconds * 1000));

    private static string Sentence(MemberReport member, DateTimeOffset now)
    {
        var within = member.Until is { } until ? $" within {Math.Max(0, (int)(until - now).TotalSeconds)} s" : "";
        return $"{member.ClientId} ({member.MemberId}) must {member.PendingAction}{within}";
    }
}
