using ActorBroker.Client;

namespace ActorBroker.WebConsole.Groups;

/// <summary>A streams group's input lag by subtopology and task. The lists are empty for other group types.</summary>
internal sealed record StreamsGroupTasks(IReadOnlyList<SubtopologyRow> Subtopologies, IReadOnlyList<StreamsTaskRow> Tasks)
{
    public static StreamsGroupTasks Of(GroupDescription group, IReadOnlyList<OffsetRow> offsets)
    {
        var active = Owners(group, static member => member.Tasks);
        var standby = Owners(group, static member => member.StandbyTasks);
        var warmup = Owners(group, static member => member.WarmupTasks);
        var byTopic = offsets.ToLookup(static row => row.Topic);
        var (subtopologies, tasks) = (new List<SubtopologyRow>(), new List<StreamsTaskRow>());

        // Ids are usually numbers, so the shorter one comes first.
        var parts = group.Subtopologies.OrderBy(static part => part.Id.Length).ThenBy(static part => part.Id, StringComparer.Ordinal);
        foreach (var part in parts)
        {
            string[] inputs = [.. part.SourceTopics.Union(part.RepartitionTopics)];
            var rows = inputs.SelectMany(topic => byTopic[topic]).ToList();
            var partitions = rows.ToLookup(static row => row.Partition);
            subtopologies.Add(new SubtopologyRow(part.Id, inputs, part.ChangelogTopics, partitions.Count, LagOf(rows)));
            tasks.AddRange(
                from partition in partitions
                orderby partition.Key
                let id = $"{part.Id}_{partition.Key}"
                select new StreamsTaskRow(id, LagOf(partition), active[id].FirstOrDefault(), [.. standby[id]], [.. warmup[id]]));
        }

        return new StreamsGroupTasks(subtopologies, tasks);
    }

    private static long? LagOf(IEnumerable<OffsetRow> rows) =>
        rows.Any(static row => row.Lag is not null) ? rows.Sum(static row => row.Lag) : null;

    private static ILookup<string, StreamsTaskOwner> Owners(GroupDescription group, Func<GroupMember, IEnumerable<string>> tasksOf) =>
        group.Members.SelectMany(tasksOf, static (member, task) => (Member: member, Task: task)).ToLookup(
            static owned => owned.Task,
            static owned => new StreamsTaskOwner(owned.Member.MemberId, owned.Member.ClientId, RestoreLagOf(owned.Member, owned.Task)));

    /// <summary>Kafka Streams reports an unknown end offset as the largest number.</summary>
    private static long? RestoreLagOf(GroupMember member, string task) =>
        member.TaskOffsets.GetValueOrDefault(task, -1) is >= 0 and var offset
        && member.TaskEndOffsets.GetValueOrDefault(task, -1) is >= 0 and < long.MaxValue and var end
            ? Math.Max(0, end - offset)
            : null;
}

/// <param name="Lag">The input lag of all its tasks; null if unknown.</param>
internal sealed record SubtopologyRow(string Id, IReadOnlyList<string> Inputs, IReadOnlyList<string> Changelogs, int Tasks, long? Lag);

/// <param name="Lag">The lag of all its input partitions; null if unknown.</param>
/// <param name="Active">Null while the task is unassigned.</param>
internal sealed record StreamsTaskRow(
    string Id, long? Lag, StreamsTaskOwner? Active, IReadOnlyList<StreamsTaskOwner> Standbys, IReadOnlyList<StreamsTaskOwner> Warmups);

/// <param name="RestoreLag">The changelog offsets that remained at the member's last report; null if unknown.</param>
internal sealed record StreamsTaskOwner(string Member, string ClientId, long? RestoreLag);
