using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Groups;

/// <summary>Groups of all types: who is in them, how far they are, and moving them.</summary>
internal static class GroupEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.List("/groups?type", "Lists groups.", static () => GroupJson.Default.IReadOnlyListGroupRow, ListAsync, new(
            static row => $"{row.Group} {string.Join(' ', row.Topics)}",
            new()
            {
                ["group"] = static row => row.Group,
                ["type"] = static row => row.Type,
                ["state"] = static row => row.State,
                ["topics"] = static row => string.Join(',', row.Topics),
                ["members"] = static row => row.Members,
                ["coordinator"] = static row => row.Coordinator,
                ["lag"] = static row => row.Lag,
                ["lagMs"] = static row => row.LagMs,
            }));
        routes.Get("/groups/{group}", "Describes a group's members, offsets, uncommitted partitions and recent rebalances.",
            static () => GroupJson.Default.GroupDetails, DescribeAsync);
        routes.Get("/groups/{group}/topology", "The processors of a streams group. The lists are empty if no description is stored.",
            static () => GroupJson.Default.TopologyDescription, TopologyAsync);
        routes.Get("/groups/{group}/tasks", "The subtopologies and tasks of a streams group, with their owners and lag.",
            static () => GroupJson.Default.StreamsGroupTasks, TasksAsync);
        routes.Change("DELETE", "/groups/{group}", "Deletes an empty group and its offsets.", static () => GroupJson.Default.DeletedGroup, DeleteAsync);
        routes.Get("/groups/{group}/deletion-preview", "Describes what a group would lose if it were deleted.",
            static () => PreviewJson.Default.ChangePreview, static async request => new ChangePreview(
                await new DeletionPreview(request.User.Admin, request.Cancellation)
                    .OfGroupAsync(request.Route("group")).ConfigureAwait(false)));
        routes.Ask("/groups/{group}/reset", "Resets a group's offsets. Set live if it has members, and dryRun to preview the result.",
            static () => GroupJson.Default.ResetBody, static () => GroupJson.Default.IReadOnlyListResetRow, ResetAsync);
        SteeringEndpoints.Map(routes);
    }

    /// <summary>A group with its offsets.</summary>
    /// <exception cref="ProblemException">There is none, or the user may not see it.</exception>
    public static async Task<SurveyedGroup> FindAsync(ConsoleRequest request)
    {
        var (admin, name) = (request.User.Admin, request.Route("group"));
        var group = (await admin.DescribeGroupsAsync([name], request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(group.Error, $"group '{name}'");
        if (group.Type == "share")
        {
            var begins = await admin.ListShareGroupOffsetsAsync(name, request.Cancellation).ConfigureAwait(false);
            return new SurveyedGroup(group, [.. begins.Select(static one => new CommittedOffset(one.Partition, one.StartOffset, -1, null, one.Error) { Lag = one.Lag < 0 ? null : one.Lag })]);
        }

        var offsets = await admin.ListGroupOffsetsAsync(name, cancellation: request.Cancellation).ConfigureAwait(false);
        return group.State == GroupDescription.Dead && offsets.Count == 0 ? throw ProblemException.NotFound($"Group '{name}' does not exist.") : new SurveyedGroup(group, offsets);
    }

    /// <summary>What a page shows of one group.</summary>
    public static async Task<GroupDetails> DetailsAsync(ConsoleRequest request, SurveyedGroup group)
    {
        var story = TellAsync(request, group.Description);
        var topics = GroupLag.TopicsOf(group);
        var described = topics.Count == 0 ? [] : await request.User.Admin.DescribeTopicsAsync(topics, request.Cancellation).ConfigureAwait(false);
        var ends = await request.User.Admin.Survey.OffsetsAsync(described, OffsetSpec.Latest, cancellation: request.Cancellation).ConfigureAwait(false);
        var picture = new ClusterPicture(described) { Ends = ends };
        var lags = await GroupLag.ReadAsync(request.User.Admin, [group], picture, request.Cancellation).ConfigureAwait(false);
        return GroupTable.Details(lags[0], ends, await story.ConfigureAwait(false));
    }

    private static Task<GroupStory?> TellAsync(ConsoleRequest request, GroupDescription group) => request.Services.Node.TellGroupAsync(group.GroupId, group.Coordinator.NodeId, request.Cancellation);

    private static async Task<IReadOnlyList<GroupRow>> ListAsync(ConsoleRequest request)
    {
        var type = request.Query("type");
        if (type is not (null or "classic" or "consumer" or "share" or "streams"))
        {
            throw ProblemException.BadInput($"Unknown group type '{type}'.", "Use classic, consumer, share or streams.");
        }

        var picture = await request.Watch().LookAsync(request.Cancellation).ConfigureAwait(false);

        // The first picture comes with the topics alone.
        var groups = picture.Groups ?? await request.Watch().LoadGroupsAsync(request.Cancellation).ConfigureAwait(false);
        return [.. groups.Select(GroupTable.Row).Where(row => type is null || row.Type == type)];
    }

    private static async Task<GroupDetails> DescribeAsync(ConsoleRequest request) => await DetailsAsync(request, await FindAsync(request).ConfigureAwait(false)).ConfigureAwait(false);

    private static async Task<TopologyDescription> TopologyAsync(ConsoleRequest request) =>
        await request.User.Admin.DescribeTopologyAsync(request.Route("group"), request.Cancellation).ConfigureAwait(false) ?? new([], []);

    private static async Task<StreamsGroupTasks> TasksAsync(ConsoleRequest request)
    {
        var group = await FindAsync(request).ConfigureAwait(false);
        return StreamsGroupTasks.Of(group.Description, (await DetailsAsync(request, group).ConfigureAwait(false)).Offsets);
    }

    private static async Task<DeletedGroup> DeleteAsync(ConsoleRequest request)
    {
        var result = (await request.User.Admin.DeleteGroupsAsync([request.Route("group")], request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(result.Error, result.Error == ErrorCode.NonEmptyGroup ? $"group '{result.Item}' has active members" : $"group '{result.Item}'");
        request.Watch().GroupsChanged();
        return new DeletedGroup(result.Item);
    }

    private static async Task<IReadOnlyList<ResetRow>> ResetAsync(ConsoleRequest request, ResetBody body)
    {
        if (!body.DryRun)
        {
            request.EnsureMayChange();
        }

        var target = TargetOf(body.To);
        if (body.Live)
        {
            return await ResetLiveAsync(request, body, target).ConfigureAwait(false);
        }

        var group = (await FindAsync(request).ConfigureAwait(false)).Description;
        if (group.Members.Count > 0 && !body.DryRun)
        {
            throw ProblemException.Conflict(
                $"Group '{group.GroupId}' has active members ({group.Members.Count}).", "Stop the group's consumers, or set live.");
        }

        var moves = new OffsetMoves(request.User.Admin);
        var plan = await moves.PlanAsync(group, body.Topics is null ? null : await PartitionsAsync(request, body.Topics).ConfigureAwait(false), target, request.Cancellation).ConfigureAwait(false);
        var errors = body.DryRun || plan.Count == 0 ? []
            : (await moves.ApplyAsync(group, plan.ToDictionary(static one => one.Partition, static one => one.To), request.Cancellation).ConfigureAwait(false))
                .Where(static one => !one.Succeeded).ToDictionary(static one => one.Item, static one => $"{one.Error.KafkaName()}: {one.Message ?? one.Error.Message()}");
        request.Watch().GroupsChanged();
        return [.. plan.Select(one => new ResetRow(one.Partition.Topic, one.Partition.Partition, one.From, one.To, one.To - (one.From ?? one.To), errors.GetValueOrDefault(one.Partition)))];
    }

    private static async Task<IReadOnlyList<ResetRow>> ResetLiveAsync(ConsoleRequest request, ResetBody body, OffsetTarget target)
    {
        var partitions = body.Topics is null ? null : await PartitionsAsync(request, body.Topics).ConfigureAwait(false);
        var reset = request.User.Admin.Steering.CreateReset(request.Route("group"), partitions, target, target.Describe());
        var plan = await (body.DryRun ? reset.PlanAsync(request.Cancellation) : SteeringEndpoints.LimitAsync(request, reset.RunAsync))
            .ConfigureAwait(false);
        return [.. plan.Select(static one =>
            new ResetRow(one.Partition.Topic, one.Partition.Partition, one.From, one.To, one.To - (one.From ?? one.To), null))];
    }

    private static OffsetTarget TargetOf(ResetTarget? to)
    {
        OffsetTarget?[] given =
        [
            to is { Earliest: true } ? OffsetTarget.Earliest : null,
            to is { Latest: true } ? OffsetTarget.Latest : null,
            to?.Offset is { } offset ? OffsetTarget.At(offset) : null,
            to?.Time is { } time ? OffsetTarget.Time(time) : null,
            to?.By is { } by ? OffsetTarget.By(by) : null,
        ];
        return given.OfType<OffsetTarget>().ToList() is [var only] ? only : throw ProblemException.BadInput("'to' must specify exactly one of earliest, latest, offset, time and by.", "{\"to\": {\"earliest\": true}, \"dryRun\": true}");
    }

    private static async Task<IReadOnlyCollection<TopicPartition>> PartitionsAsync(ConsoleRequest request, IReadOnlyDictionary<string, IReadOnlyList<int>?> topics)
    {
        var partitions = new List<TopicPartition>();
        foreach (var topic in await request.User.Admin.DescribeTopicsAsync(topics.Keys, request.Cancellation).ConfigureAwait(false))
        {
            ProblemException.ThrowIf(topic.Error, $"topic '{topic.Name}'");
            var wanted = topics[topic.Name] ?? [.. topic.Partitions.Select(static partition => partition.Partition)];
            partitions.AddRange(wanted.All(one => one >= 0 && one < topic.Partitions.Count) ? wanted.Select(one => new TopicPartition(topic.Name, one))
                : throw ProblemException.BadInput($"The partition must be between 0 and {topic.Partitions.Count - 1} for topic '{topic.Name}'."));
        }

        return partitions;
    }
}
