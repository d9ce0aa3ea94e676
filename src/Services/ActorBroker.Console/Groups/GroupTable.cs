using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.WebConsole.Cluster;

namespace ActorBroker.WebConsole.Groups;

/// <summary>Makes rows of what the cluster says of groups.</summary>
internal static class GroupTable
{
    private const int MaxWaitsFor = 5;

    public static GroupRow Row(GroupLag group)
    {
        var description = group.Group.Description;
        return new GroupRow(
            description.GroupId, description.Type, description.State, description.Members.Count, GroupLag.TopicsOf(group.Group),
            group.Lag.Count == 0 ? null : group.Lag.Values.Sum(), description.Coordinator.NodeId, description.ProtocolType)
        {
            LagMs = Milliseconds(group.Report.Age),
            Cause = NameOf(group.Report.Cause),
        };
    }

    /// <param name="ends">High watermarks.</param>
    /// <param name="story">Null when the coordinator cannot be asked.</param>
    public static GroupDetails Details(GroupLag group, IReadOnlyDictionary<TopicPartition, long> ends, GroupStory? story)
    {
        var row = Row(group);
        var description = group.Group.Description;
        return new GroupDetails(
            row.Group, row.Type, row.State, row.Members, row.Topics, row.Lag, row.Coordinator, row.Protocol, OrNull(description.Epoch), OrNull(description.AssignmentEpoch),
            [.. description.Members.Select(static member => new MemberRow(
                member.MemberId, member.ClientId, member.ClientHost, member.InstanceId, OrNull(member.Epoch), member.Subscribed, Places(member.Assignment), member.Target is null ? null : Places(member.Target)))],
            Offsets(group, ends),
            story?.Timeline ?? [],
            story?.Why ?? [.. GroupWaits.Of(description, MaxWaitsFor).Where(static one => one.GivesUp.Count > 0 || one.HasToAsk).Select(Sentence)])
        {
            LagMs = row.LagMs,
            Cause = row.Cause,
            CatchUpMs = Milliseconds(group.Report.CatchUpTime),
            Paused = group.Report.Steering is { Paused.IsEmpty: false } steering ? $"{steering.Paused}" : null,
            PendingMove = group.Report.Steering?.Move?.Request,
            Findings = [.. group.Findings.Select(static finding => OverviewReader.Capital($"{finding}"))],
        };
    }

    private static List<OffsetRow> Offsets(GroupLag group, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        var owners = group.Group.Description.Members.SelectMany(static member => member.Assignment.Select(partition => (partition, member.MemberId)))
            .GroupBy(static one => one.partition).ToDictionary(static one => one.Key, static one => string.Join(", ", one.Select(static member => member.MemberId)));
        var known = group.Group.Offsets.ToDictionary(static one => one.Partition);
        var lags = group.Report.Partitions.ToDictionary(static one => one.Partition);
        return [.. known.Keys.Union(owners.Keys).Union(group.Uncommitted.Keys).OrderBy(static one => one.Topic,
            StringComparer.Ordinal).ThenBy(static one => one.Partition).Select(partition =>
        {
            var offset = known.GetValueOrDefault(partition);
            var lag = lags.GetValueOrDefault(partition);
            var end = lag?.EndOffset ?? (ends.TryGetValue(partition, out var found) ? found : null);
            return new OffsetRow(
                partition.Topic, partition.Partition, lag?.Offset, end, lag?.Records ?? group.Uncommitted.GetValueOrDefault(partition),
                OrNull(offset?.LeaderEpoch ?? -1),
                string.IsNullOrEmpty(offset?.Metadata) ? null : offset.Metadata, owners.GetValueOrDefault(partition))
            {
                Next = lag?.NextOffset,
                LagMs = Milliseconds(lag?.Age),
                Cause = NameOf(lag?.Cause ?? LagCause.None),
            };
        })];
    }

    private static string Sentence(GroupWaits member) => $"{member.Member.ClientId} ({member.Member.MemberId}) must "
        + (member.GivesUp.Count > 0 ? $"revoke {string.Join(", ", member.GivesUp.Take(MaxWaitsFor))}{(member.GivesUp.Count > MaxWaitsFor ? ", …" : "")}" : "request its new assignment");

    private static IReadOnlyList<Place> Places(IReadOnlyList<TopicPartition> partitions) => [.. partitions.Select(static one => new Place(one.Topic, one.Partition))];

    private static long? Milliseconds(TimeSpan? time) => (long?)time?.TotalMilliseconds;

    private static string? NameOf(LagCause cause) => cause == LagCause.None ? null : $"{cause}";

    private static int? OrNull(int number) => number < 0 ? null : number;
}
