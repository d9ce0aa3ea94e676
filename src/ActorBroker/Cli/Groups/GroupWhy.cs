using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Node.Status;

namespace ActorBroker.Cli.Groups;

/// <summary>
/// <c>groups --describe --why</c>: who in a group has to do what, and who waits for it. Kafka's protocol tells it of groups whose coordinator assigns. The coordinator itself knows more,
/// and says it on its own machine.
/// </summary>
internal sealed class GroupWhy(CommandContext context, NodeDirectories node)
{
    /// <returns>The same for <c>--json</c>.</returns>
    public GroupReport Show(GroupDescription group, ParseResult arguments, bool isText)
    {
        var answers = node.Find(arguments).Select(directory => StatusSocket.AskForGroup(directory, group.GroupId));
        var said = answers.FirstOrDefault(answer => answer is { Problem: null } && answer.Coordinator == group.Coordinator.NodeId);
        if (said is null)
        {
            context.Error.WriteLine(
                $"Only the coordinator of '{group.GroupId}' reports member heartbeats"
                + $"{(group.Type == "classic" ? ", late members" : "")} and recent rebalances. It is node {group.Coordinator.NodeId} "
                + $"at {group.Coordinator.Host}:{group.Coordinator.Port}: run this command on that machine, with --data-dir.");
        }

        var report = said ?? Derive(group);
        if (isText)
        {
            Print(report);
        }

        return report;
    }

    /// <summary>What follows from the assignments of a group: who has more than it is meant to have keeps others waiting.</summary>
    private static GroupReport Derive(GroupDescription group) => new(group.GroupId, group.Coordinator.NodeId, null)
    {
        Type = group.Type,
        State = group.State,
        Epoch = group.Epoch,
        Members = [.. GroupWaits.Of(group, MemberReport.MaxWaitsFor).Select(static one => new MemberReport(
            one.Member.MemberId, one.Member.InstanceId, one.Member.ClientId, one.Member.ClientHost, null,
            one.GivesUp.Count > 0 ? MemberReport.ToGiveUp(one.GivesUp.Select(static partition => partition.ToString())) : one.HasToAsk ? MemberReport.ToAsk : null, null, one.WaitsFor))],
    };

    private void Print(GroupReport report)
    {
        context.Line();
        context.Line($"Group: {report.Group}  Type: {report.Type}  State: {report.State}  Epoch: {Text(report.Epoch)}");
        if (report.Obstacle is { } obstacle)
        {
            context.Line(obstacle);
        }

        if (report.Members.Count > 0)
        {
            context.Table(
                ["CONSUMER-ID", "HOST", "CLIENT-ID", "#HEARD-OF", "HAS-TO", "#WITHIN", "WAITS-FOR"],
                report.Members.Select(static member => (string[])
                [
                    member.MemberId, member.ClientHost, member.ClientId, Seconds(DateTimeOffset.UtcNow - member.HeardOfAt),
                    member.PendingAction ?? "-", Seconds(member.Until - DateTimeOffset.UtcNow),
                    member.WaitsFor.Count == 0 ? "-" : string.Join(", ", member.WaitsFor),
                ]));
        }

        if (report.Rebalances.Count > 0)
        {
            context.Line();
            context.Table(
                ["REBALANCE", "#TOOK", "END", "#MEMBERS", "CAUSE"],
                report.Rebalances.Select(static rebalance => (string[])
                [
                    Time(rebalance.BeganAt), Seconds(TimeSpan.FromSeconds(rebalance.Seconds)),
                    rebalance.IsUnderWay ? "under way" : rebalance.IsInterrupted ? "another began" : "settled",
                    Text(rebalance.Members), Cause(rebalance.Cause, rebalance.MemberIds),
                ]));
        }

        if (report.Departures.Count > 0)
        {
            context.Line();
            context.Table(
                ["GONE", "CONSUMER-ID", "CAUSE"],
                report.Departures.Select(static gone => (string[])[Time(gone.At), gone.MemberId, gone.Cause]));
        }
    }

    private static string Cause(string cause, IReadOnlyList<string> memberIds) => memberIds.Count == 0 ? cause : $"{cause} ({string.Join(", ", memberIds)})";

    private static string Time(DateTimeOffset at) => at.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static string Seconds(TimeSpan? time) => time is { } known ? $"{Math.Max(0, known.TotalSeconds).ToString("F1", CultureInfo.InvariantCulture)} s" : "-";

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
