using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>A group with its coordinator's report of its lag.</summary>
/// <param name="Uncommitted">The retained offsets of each partition without a committed offset; null if unknown.</param>
internal sealed record GroupLag(SurveyedGroup Group, GroupLagReport Report, IReadOnlyDictionary<TopicPartition, long?> Uncommitted)
{
    /// <summary>Gets the lag by topic, including uncommitted partitions.</summary>
    public IReadOnlyDictionary<string, long> Lag { get; } = Report.Partitions
        .Select(static one => KeyValuePair.Create(one.Partition, one.Records)).Concat(Uncommitted).Where(static one => one.Value is not null)
        .AggregateBy(static one => one.Key.Topic, 0L, static (sum, one) => sum + one.Value!.Value).ToDictionary();

    public IEnumerable<Finding> Findings => LagFindings.Of(Report, Group.Description.Members);

    /// <summary>Returns the topics that a group subscribes to, is assigned, or has offsets for.</summary>
    public static IReadOnlyList<string> TopicsOf(SurveyedGroup group) =>
    [
        .. group.Description.Members
            .SelectMany(static member => member.Subscribed.Concat(member.Assignment.Select(static partition => partition.Topic)))
            .Concat(group.Offsets.Select(static offset => offset.Partition.Topic)).Distinct().Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns the lag of each group. Requests log start offsets only for topics with uncommitted records.</summary>
    public static async Task<IReadOnlyList<GroupLag>> ReadAsync(
        KafkaAdmin admin, IReadOnlyList<SurveyedGroup> groups, ClusterPicture picture, CancellationToken cancellation)
    {
        groups = [.. groups.Select(WithOnlyPositions)];
        var reading = ReadReportsAsync(admin, groups, cancellation);
        var topics = picture.Topics.ToDictionary(static topic => topic.Name);
        var ends = picture.Ends ?? new Dictionary<TopicPartition, long>();
        var uncommitted = groups.Select(group => FindUncommitted(group, topics)).ToList();
        var needed = uncommitted.SelectMany(static partitions => partitions).Where(partition => ends.GetValueOrDefault(partition) > 0)
            .Select(static partition => partition.Topic).Distinct().Select(name => topics[name]).ToList();
        var starts = needed.Count == 0 ? new Dictionary<TopicPartition, long>()
            : await admin.Survey.OffsetsAsync(needed, OffsetSpec.Earliest, cancellation: cancellation).ConfigureAwait(false);
        var reports = await reading.ConfigureAwait(false);
        return [.. groups.Zip(uncommitted, Combine)];

        GroupLag Combine(SurveyedGroup group, List<TopicPartition> partitions)
        {
            var report = reports.GetValueOrDefault(group.Description.GroupId) ?? GroupLagAdmin.Estimate(group, starts, ends);

            // The report is newer than the offsets, and can have a first commit.
            var remaining = partitions.Except(report.Partitions.Select(static one => one.Partition));
            return new(group, report, remaining.ToDictionary(static partition => partition, Retained));
        }

        long? Retained(TopicPartition partition) =>
            ends.TryGetValue(partition, out var end) && (starts.TryGetValue(partition, out var start) || end == 0)
                ? Math.Max(0, end - start)
                : null;
    }

    /// <summary>Queries each coordinator once. The groups of one that fails, or does not measure lag, are missing.</summary>
    private static async Task<Dictionary<string, GroupLagReport>> ReadReportsAsync(
        KafkaAdmin admin, IReadOnlyList<SurveyedGroup> groups, CancellationToken cancellation)
    {
        var only = groups is [var single] ? single.Description.GroupId : null;
        var coordinators = groups.Select(static group => group.Description.Coordinator).DistinctBy(static broker => broker.NodeId);
        var reports = await Task.WhenAll(coordinators.Select(async broker =>
        {
            try
            {
                return (await admin.Lag.TryReadAsync(broker, new(only), cancellation).ConfigureAwait(false))?.Groups ?? [];
            }
            catch (KafkaException error) when (error is not KafkaAuthenticationException)
            {
                return [];
            }
        })).ConfigureAwait(false);
        return reports.SelectMany(static found => found).DistinctBy(static report => report.GroupId)
            .ToDictionary(static report => report.GroupId);
    }

    private static SurveyedGroup WithOnlyPositions(SurveyedGroup group) => group with
    {
        Offsets = [.. group.Offsets.Where(offset => !QueueServiceOptions.IsHubOrigin(group.Description.GroupId, offset.Partition.Topic))],
    };

    private static List<TopicPartition> FindUncommitted(SurveyedGroup group, Dictionary<string, TopicDescription> topics)
    {
        // Share groups do not commit offsets: the broker reports their lag.
        if (group.Description.Type == "share")
        {
            return [];
        }

        var committed = group.Offsets.Where(static offset => offset.Offset >= 0).Select(static offset => offset.Partition);
        var all = TopicsOf(group).Where(topics.ContainsKey)
            .SelectMany(name => topics[name].Partitions.Select(partition => new TopicPartition(name, partition.Partition)));
        return [.. all.Except(committed)];
    }
}
