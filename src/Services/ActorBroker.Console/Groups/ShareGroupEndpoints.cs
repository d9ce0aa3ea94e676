using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Groups;

/// <summary>Share groups: what became of single records, and dead letters.</summary>
internal static class ShareGroupEndpoints
{
    internal const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    /// <summary>The stored states of so many partitions are read; each is a request.</summary>
    private const int MaxPartitions = 200;

    public static void Map(RouteTable routes)
    {
        routes.Get("/share-groups/{group}", "Describes a share group and the delivery state of its records.",
            static () => ShareGroupJson.Default.ShareGroupDetails, DescribeAsync);
        routes.Change("POST", "/share-groups/{group}/resend", "Resends a dead letter to its original topic.",
            static () => ShareGroupJson.Default.ResendBody, static () => ShareGroupJson.Default.ResentMessage, DeadLetterReturn.SendAsync);
    }

    private static async Task<ShareGroupDetails> DescribeAsync(ConsoleRequest request)
    {
        var group = await GroupEndpoints.FindAsync(request).ConfigureAwait(false);
        if (group.Description.Type != "share")
        {
            throw ProblemException.NotFound($"'{group.Description.GroupId}' is a {group.Description.Type} group, not a share group.");
        }

        var details = await GroupEndpoints.DetailsAsync(request, group).ConfigureAwait(false);
        return new ShareGroupDetails(
            details.Group, details.Type, details.State, details.Members, details.Topics, details.Lag, details.Coordinator, details.Protocol, details.GroupEpoch, details.AssignmentEpoch,
            details.MembersList, details.Offsets, details.Timeline, details.Why,
            await PartitionsAsync(request, details).ConfigureAwait(false), await DeadLettersAsync(request, details.Group).ConfigureAwait(false))
        {
            LagMs = details.LagMs,
            Cause = details.Cause,
            CatchUpMs = details.CatchUpMs,
            Paused = details.Paused,
            Findings = details.Findings,
        };
    }

    private static async Task<IReadOnlyList<SharePartitionRow>?> PartitionsAsync(ConsoleRequest request, GroupDetails group)
    {
        var offsets = group.Offsets.Where(static one => one.Committed is not null).Take(MaxPartitions).ToDictionary(static one => new TopicPartition(one.Topic, one.Partition));
        if (offsets.Count == 0)
        {
            return [];
        }

        var asking = request.Services.Node.AskNodesAsync(new NodeQuestion { SharedBy = group.Group });
        var topics = (await request.User.Admin.DescribeTopicsAsync(offsets.Keys.Select(static one => one.Topic).Distinct(), request.Cancellation).ConfigureAwait(false))
            .Where(static topic => topic.Error == ErrorCode.None).ToDictionary(static topic => new TopicId(topic.TopicId));
        var ids = topics.ToDictionary(static one => one.Value.Name, static one => one.Key);
        var answers = await asking.ConfigureAwait(false);
        try
        {
            var states = await request.User.Admin.ShareGroups.DescribeStatesAsync(
                group.Group, [.. offsets.Keys.Where(one => ids.ContainsKey(one.Topic)).Select(one => new TopicIdPartition(ids[one.Topic], one.Partition))], request.Cancellation).ConfigureAwait(false);
            return
            [
                .. states.Where(static state => state.Error == ErrorCode.None).Select(state =>
                {
                    var place = new TopicPartition(topics[state.Partition.TopicId].Name, state.Partition.Partition);
                    return Row(state, offsets[place], AcquiredOf(place, topics[state.Partition.TopicId], answers));
                }),
            ];
        }
        catch (KafkaException refused) when (refused.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            return null;
        }
    }

    /// <summary>What the leader of a partition says of it; nobody has records of one that it does not name.</summary>
    private static long? AcquiredOf(TopicPartition place, TopicDescription topic, IReadOnlyList<NodeAnswer> answers) =>
        answers.FirstOrDefault(answer => answer.Node == topic.Partitions.FirstOrDefault(one => one.Partition == place.Partition)?.Leader)?.Acquired is { } known
            ? known.FirstOrDefault(one => one.Topic == place.Topic && one.Partition == place.Partition)?.Records ?? 0 : null;

    /// <param name="acquired">Null for not known.</param>
    private static SharePartitionRow Row(SharePartitionState state, OffsetRow offset, long? acquired)
    {
        // A queue stores the offsets that it has reserved as available without a delivery, even beyond the end of its log.
        var stored = state.Records.Where(one => one.LastOffset >= state.StartOffset && one is not { DeliveryState: 0, DeliveryCount: 0 })
            .ToList();
        return new SharePartitionRow(
            offset.Topic, offset.Partition, state.StartOffset, offset.End, offset.Lag is { } left ? Math.Max(0, left - (acquired ?? 0)) : null, acquired, stored.Where(static one => one.IsGivenUp).Sum(static one => one.Count), offset.Lag,
            stored.Where(static one => one.DeliveryState == 0).GroupBy(static one => (int)one.DeliveryCount).OrderBy(static one => one.Key).ToDictionary(static one => one.Key, static one => one.Sum(static records => records.Count)));
    }

    private static async Task<DeadLetterCount?> DeadLettersAsync(ConsoleRequest request, string group)
    {
        var (admin, cancellation) = (request.User.Admin, request.Cancellation);
        var settings = (await admin.DescribeConfigsAsync([new ConfigResource(ConfigResourceType.Group, group)], [DeadLetterTopic], cancellation: cancellation).ConfigureAwait(false)).Single();
        if (settings.Entries.FirstOrDefault(static entry => entry.Name == DeadLetterTopic)?.Value is not { Length: > 0 } name)
        {
            return null;
        }

        var topic = (await admin.DescribeTopicsAsync([name], cancellation).ConfigureAwait(false)).Where(static one => one.Error == ErrorCode.None).ToList();
        var begins = await admin.Survey.OffsetsAsync(topic, OffsetSpec.Earliest, cancellation: cancellation).ConfigureAwait(false);
        var ends = await admin.Survey.OffsetsAsync(topic, OffsetSpec.Latest, cancellation: cancellation).ConfigureAwait(false);
        return new DeadLetterCount(name, ends.Sum(end => end.Value - begins.GetValueOrDefault(end.Key, end.Value)));
    }
}
