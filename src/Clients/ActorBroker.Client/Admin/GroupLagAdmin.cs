using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// Reads how far groups are behind, as their coordinators measure it; see <see cref="KafkaAdmin.Lag"/>. It needs Describe on the
/// groups and their topics. For Apache Kafka and release 1.0.0, the lag is the difference of offsets, without an age or a cause.
/// </summary>
public sealed class GroupLagAdmin
{
    /// <summary>The lookup of transactional ids goes to every broker, and an unresponsive one must not hold up the report.</summary>
    private static readonly TimeSpan NamingTimeout = TimeSpan.FromSeconds(1.5);

    private readonly KafkaAdmin admin;
    private readonly ClusterClient cluster;

    internal GroupLagAdmin(KafkaAdmin admin, ClusterClient cluster)
    {
        this.admin = admin;
        this.cluster = cluster;
    }

    /// <summary>Returns the lag of a group of any type. An unknown group has no partitions.</summary>
    /// <remarks>A durable queue is the share group with its topic's name, and a sink connector is the group <c>connect-NAME</c>.</remarks>
    /// <exception cref="KafkaException">The coordinator is unavailable, or the caller may not describe the group.</exception>
    public async Task<GroupLagReport> DescribeAsync(string groupId, CancellationToken cancellation = default)
    {
        if (await TryDescribeAsync(groupId, cancellation).ConfigureAwait(false) is { } report)
        {
            return report;
        }

        var group = (await admin.DescribeGroupsAsync([groupId], cancellation).ConfigureAwait(false))[0];
        KafkaException.ThrowIf(group.Error, $"group {groupId}");
        IReadOnlyList<CommittedOffset> offsets = group.Type == "share"
            ? [.. (await admin.ListShareGroupOffsetsAsync(groupId, cancellation).ConfigureAwait(false)).Select(static one =>
                new CommittedOffset(one.Partition, one.StartOffset, -1, null, one.Error) { Lag = one.Lag < 0 ? null : one.Lag })]
            : await admin.ListGroupOffsetsAsync(groupId, cancellation: cancellation).ConfigureAwait(false);
        return (await EstimateAsync([new(group, offsets)], cancellation).ConfigureAwait(false))[0];
    }

    /// <summary>Returns the lag of the groups that have offsets, ordered by id.</summary>
    /// <remarks>
    /// Of its idle groups, each broker lists those that committed last: up to 10,000, with up to 50,000 offsets. Idle share groups are
    /// as of its last sample.
    /// </remarks>
    /// <exception cref="KafkaException">A coordinator is unavailable.</exception>
    public async Task<IReadOnlyList<GroupLagReport>> ListAsync(CancellationToken cancellation = default)
    {
        var brokers = (await admin.DescribeClusterAsync(cancellation).ConfigureAwait(false)).Brokers;
        var reports = await Task.WhenAll(brokers.Select(broker => cluster.RetryAsync(
            async token => await TryReadAsync(broker, new(), token).ConfigureAwait(false) is { } lag
                ? Complete(lag).Groups
                : await EstimateAsync(await SurveyAsync(broker, token).ConfigureAwait(false), token).ConfigureAwait(false),
            cancellation))).ConfigureAwait(false);
        return [.. reports.SelectMany(static groups => groups).Where(static group => group.Partitions.Count > 0)
            .DistinctBy(static group => group.GroupId).OrderBy(static group => group.GroupId, StringComparer.Ordinal)];
    }

    /// <summary>Returns null if the group's coordinator does not measure lag.</summary>
    internal async Task<GroupLagReport?> TryDescribeAsync(string groupId, CancellationToken cancellation)
    {
        var lag = await cluster.AtCoordinatorAsync(
            groupId, CoordinatorKind.Group,
            async (connection, token) =>
                await TryReadAsync(connection, new(groupId), token).ConfigureAwait(false) is { } found ? Complete(found) : null,
            cancellation).ConfigureAwait(false);
        return lag is null ? null : lag.Groups is [var report] ? report : new() { GroupId = groupId, Partitions = [] };
    }

    /// <summary>Queries one broker once. Returns null if it does not measure lag.</summary>
    internal async Task<CoordinatorLag?> TryReadAsync(BrokerAddress broker, LagQuery query, CancellationToken cancellation)
    {
        var connection = await cluster.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
        return await TryReadAsync(connection, query, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the members and offsets of one broker's groups.</summary>
    internal async Task<IReadOnlyList<SurveyedGroup>> SurveyAsync(BrokerAddress broker, CancellationToken cancellation)
    {
        var connection = await cluster.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
        return await ClusterSurvey.GroupsAsync(connection, int.MaxValue, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the groups' distances from the ends of their partitions, for brokers that do not measure lag.</summary>
    internal async Task<IReadOnlyList<GroupLagReport>> EstimateAsync(IReadOnlyList<SurveyedGroup> groups, CancellationToken cancellation)
    {
        string[] names = [.. groups.SelectMany(static group => group.Offsets).Select(static one => one.Partition.Topic).Distinct()];
        var topics = names is [] ? [] : await admin.DescribeTopicsAsync(names, cancellation).ConfigureAwait(false);
        var starts = await ListAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = await ListAsync(OffsetSpec.Latest).ConfigureAwait(false);
        return [.. groups.Select(group => Estimate(group, starts, ends))];

        async Task<IReadOnlyDictionary<TopicPartition, long>> ListAsync(OffsetSpec spec) => names is []
            ? new Dictionary<TopicPartition, long>()
            : await admin.Survey.OffsetsAsync(topics, spec, cancellation: cancellation).ConfigureAwait(false);
    }

    /// <param name="starts">The log start offsets, as far as they are known.</param>
    internal static GroupLagReport Estimate(
        SurveyedGroup group, IReadOnlyDictionary<TopicPartition, long> starts, IReadOnlyDictionary<TopicPartition, long> ends) => new()
        {
            GroupId = group.Description.GroupId,
            Partitions =
            [
                .. from one in @group.Offsets
                   where one.Offset >= 0 && !QueueServiceOptions.IsHubOrigin(@group.Description.GroupId, one.Partition.Topic)
                   orderby one.Partition.Topic, one.Partition.Partition
                   let end = ends.TryGetValue(one.Partition, out var known) ? known : (long?)null
                   let first = Math.Max(one.Offset, starts.GetValueOrDefault(one.Partition))
                   select new PartitionLagReport
                   {
                       Partition = one.Partition,
                       Offset = one.Offset,
                       EndOffset = end,
                       Records = one.Lag ?? (end is null ? null : Math.Max(0, end.Value - first)),
                   },
            ],
        };

    private static CoordinatorLag Complete(CoordinatorLag lag) =>
        lag.IsComplete ? lag : throw new KafkaException(ErrorCode.CoordinatorNotAvailable);

    private async Task<CoordinatorLag?> TryReadAsync(BrokerConnection connection, LagQuery query, CancellationToken cancellation)
    {
        var resource = new DescribeConfigsRequest.DescribeConfigsResource
        {
            ResourceType = (sbyte)ConfigResourceType.Broker,
            ResourceName = "",
            ConfigurationKeys = [LagEntry.Name, LagEntry.Format(query)],
        };
        var request = new DescribeConfigsRequest { Resources = [resource] };
        var response = await connection.SendAsync<DescribeConfigsResponse>(request, cancellation).ConfigureAwait(false);

        // Any other error comes from a broker that took the request for one about its settings.
        if (response.Results is [{ ErrorCode: ErrorCode.GroupAuthorizationFailed }])
        {
            throw new KafkaException(ErrorCode.GroupAuthorizationFailed, $"group {query.Group}");
        }

        if (response.Results is not [{ Configs: [{ Name: LagEntry.Name, Value: { } value }] }])
        {
            return null;
        }

        var lag = LagEntry.Parse(value);
        await NameTransactionsAsync(lag, cancellation).ConfigureAwait(false);
        return lag;
    }

    private async Task NameTransactionsAsync(CoordinatorLag lag, CancellationToken cancellation)
    {
        var blocked = lag.Groups.SelectMany(static group => group.Partitions).Where(static one => one.Cause == LagCause.OpenTransaction)
            .ToLookup(static one => one.BlockingProducerId ?? -1);
        if (blocked.Count == 0)
        {
            return;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(NamingTimeout);
        try
        {
            var filter = new TransactionFilter { ProducerIds = [.. blocked.Select(static producer => producer.Key)] };
            foreach (var transaction in await admin.Transactions.ListAsync(filter, timeout.Token).ConfigureAwait(false))
            {
                foreach (var partition in blocked[transaction.ProducerId])
                {
                    partition.BlockingTransactionalId = transaction.TransactionalId;
                }
            }
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The report still has the producers' ids.
        }
    }
}
