using System.Net;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Commands;
using ActorBroker.Streams;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Queries;

/// <summary>Administers the streams groups of persistent queries, as the node.</summary>
internal sealed class SqlQueryGroups(ServiceContext context, ILogger logger) : IDisposable
{
    private const int LeaveEpoch = -1;
    private const string RebalanceDelay = "streams.initial.rebalance.delay.ms";
    private const string Standbys = "streams.num.standby.replicas";

    private readonly ClusterClient cluster = new(
        new ClientOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = SqlPeers.ClientId,
            RequestTimeoutMs = SqlPeers.TimeoutMs,
        },
        autoCreateTopics: false);

    private KafkaAdmin Admin => context.Self.Admin;

    /// <summary>Applies the query's settings to its group. The first member need not wait for others.</summary>
    public Task ConfigureAsync(string group, string? standbys, bool validateOnly, CancellationToken cancellation) =>
        AlterAsync(group, [Change(RebalanceDelay, "0"), Change(Standbys, standbys)], validateOnly, cancellation);

    /// <summary>Commits the offsets at which a query starts, unless it has already started.</summary>
    public async Task SeedAsync(string group, SqlLogEntry entry, CancellationToken cancellation)
    {
        // The ids are read before the check, so the commit cannot apply to a topic that is recreated after it.
        var ids = entry.StartOffsets.Keys.ToDictionary(static name => name, name => context.FindTopic(name)?.TopicId ?? Guid.Empty);

        // Deleting a topic also deletes its committed offsets, so the query then looks as if it had never started.
        var starts = entry.StartOffsets.Where(start => HasOriginalTopic(entry, start.Key)).ToList();
        if (starts.Count == 0 || (await ReadCommittedAsync(group, cancellation)).Count > 0)
        {
            return;
        }

        if (starts.Find(start => ids[start.Key] == Guid.Empty).Key is { } missing)
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"failed to set the start of {missing}: the topic does not exist");
        }

        var offsets = starts
            .SelectMany(topic => topic.Value.Select(
                (offset, index) => (new TopicPartition(topic.Key, index), new OffsetAndMetadata(offset) { TopicId = ids[topic.Key] })))
            .ToDictionary();
        var results = await Admin.AlterGroupOffsetsAsync(group, offsets, cancellation);

        // A group with members rejects the commit, but its first member has seeded it.
        foreach (var result in results.Where(static result => result.Error != ErrorCode.UnknownMemberId))
        {
            KafkaException.ThrowIf(result.Error, $"failed to set the start of {result.Item}");
        }
    }

    /// <summary>Returns whether a query's start offsets apply to a topic. A mirror has the offsets of its source, but another id.</summary>
    public bool HasOriginalTopic(SqlLogEntry entry, string name) => context.FindTopic(name) is not { } topic
        || entry.StartTopicIds.Contains(topic.TopicId)
        || (context.Node.FindMirror(name) is { } mirror && entry.StartTopicIds.Contains(mirror.SourceId));

    public async Task<List<DnsEndPoint>> ListEndpointsAsync(string group, CancellationToken cancellation) =>
        [.. (await ListMembersAsync(group, cancellation)).Select(static member => member.Endpoint)];

    /// <summary>Returns the active tasks of an instance. It fails on a coordinator that may have been replaced.</summary>
    public async Task<HashSet<StreamTaskId>> ConfirmTasksAsync(string group, DnsEndPoint endpoint, CancellationToken cancellation)
    {
        // A coordinator confirms its leadership for an offset fetch, but not for a description.
        var described = await cluster.RetryAsync(
            async token =>
            {
                var coordinator = await cluster.FindCoordinatorAsync(group, CoordinatorKind.Group, token);
                var connection = await cluster.ConnectAsync(coordinator, ConnectionPurpose.Coordinator, token);
                await GroupOffsets.FetchAsync(connection, group, [], false, token);
                var request = new StreamsGroupDescribeRequest { GroupIds = [group] };
                var found = (await connection.SendAsync<StreamsGroupDescribeResponse>(request, token)).Groups[0];
                Tolerate(found.ErrorCode);
                return found;
            },
            cancellation);
        return [.. from member in described.Members
                   where member.UserEndpoint?.Host == endpoint.Host
                   from tasks in member.Assignment.ActiveTasks
                   from task in StreamGroupSession.ToTasks(tasks.SubtopologyId, tasks.Partitions)
                   select task];
    }

    /// <summary>
    /// Removes members whose instance is gone, and aborts their transactions, so that their tasks move without waiting
    /// for a timeout. A member that is still alive is fenced, and rejoins.
    /// </summary>
    public async Task EvictAsync(string group, bool isExactlyOnce, Func<DnsEndPoint, bool> isGone, CancellationToken cancellation)
    {
        var gone = (await ListMembersAsync(group, cancellation)).FindAll(member => isGone(member.Endpoint));
        foreach (var (id, _, endpoint) in gone)
        {
            var leave = new StreamsGroupHeartbeatRequest { GroupId = group, MemberId = id, MemberEpoch = LeaveEpoch };
            var error = await CallAsync(
                group, leave, static (StreamsGroupHeartbeatResponse response) => Tolerate(response.ErrorCode), cancellation);
            if (error == ErrorCode.None)
            {
                SqlServiceTrace.MemberEvicted(logger, endpoint.Host, group);
            }
        }

        await Task.WhenAll(
            from process in gone.CountBy(static member => member.Process)
            from thread in Enumerable.Range(1, isExactlyOnce ? process.Value : 0)
            select Admin.Transactions.FenceAsync($"{group}-{process.Key}-{thread}", cancellation));
    }

    /// <summary>Returns the unread records. Partitions for which the coordinator has no count are counted in offsets.</summary>
    public async Task<long> ReadLagAsync(string group, IEnumerable<string> topics, CancellationToken cancellation)
    {
        var committed = await ReadCommittedAsync(group, cancellation);
        var names = topics.Union(committed.Keys.Select(static partition => partition.Topic)).ToList();
        var starts = await ListOffsetsAsync(names, OffsetSpec.Earliest, cancellation);
        var ends = await ListOffsetsAsync(names, OffsetSpec.Latest, cancellation);
        var measured = (await Admin.Lag.TryDescribeAsync(group, cancellation))?.Partitions.ToDictionary(static one => one.Partition);
        return ends.Sum(end => measured?.GetValueOrDefault(end.Key)?.Records
            ?? Math.Max(0, end.Value - Math.Max(starts.GetValueOrDefault(end.Key), committed.GetValueOrDefault(end.Key))));
    }

    public async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        IEnumerable<string> topics, OffsetSpec spec, CancellationToken cancellation)
    {
        var partitions = from topic in topics
                         from index in Enumerable.Range(0, context.FindTopic(topic)?.PartitionCount ?? 0)
                         select (new TopicPartition(topic, index), spec);
        return await cluster.RetryAsync(
            async token =>
            {
                var found = await Admin.ListOffsetsAsync(partitions.ToDictionary(), true, token);
                KafkaException.ThrowIf(found.Select(static offset => offset.Error).FirstOrDefault(static error => error != ErrorCode.None));
                return found.ToDictionary(static offset => offset.Partition, static offset => offset.Offset);
            },
            cancellation);
    }

    /// <summary>Deletes a group and its settings. Returns false while it has members.</summary>
    public async Task<bool> TryDeleteAsync(string group, CancellationToken cancellation)
    {
        var error = (await Admin.DeleteGroupsAsync([group], cancellation))[0].Error;
        if (error == ErrorCode.NonEmptyGroup)
        {
            return false;
        }

        Tolerate(error);
        await AlterAsync(group, [Change(RebalanceDelay, null), Change(Standbys, null)], validateOnly: false, cancellation);
        return true;
    }

    public void Dispose() => cluster.Dispose();

    private static ConfigChange Change(string name, string? value) =>
        new(name, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value);

    /// <summary>Throws for any error except a missing group or member.</summary>
    private static ErrorCode Tolerate(ErrorCode error)
    {
        KafkaException.ThrowIf(error is ErrorCode.GroupIdNotFound or ErrorCode.UnknownMemberId ? ErrorCode.None : error);
        return error;
    }

    private async Task AlterAsync(string group, ConfigChange[] changes, bool validateOnly, CancellationToken cancellation)
    {
        var request = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [new(ConfigResourceType.Group, group)] = changes };
        var result = (await Admin.AlterConfigsAsync(request, validateOnly, cancellation))[0];
        KafkaException.ThrowIf(result.Error, result.Message);
    }

    private async Task<Dictionary<TopicPartition, long>> ReadCommittedAsync(string group, CancellationToken cancellation) =>
        (await Admin.ListGroupOffsetsAsync(group, cancellation: cancellation)).Where(static committed => committed.Offset >= 0)
        .ToDictionary(static committed => committed.Partition, static committed => committed.Offset);

    private Task<List<(string Id, string Process, DnsEndPoint Endpoint)>> ListMembersAsync(string group, CancellationToken cancellation) =>
        CallAsync(
            group, new StreamsGroupDescribeRequest { GroupIds = [group] },
            static (StreamsGroupDescribeResponse response) =>
            {
                Tolerate(response.Groups[0].ErrorCode);
                return response.Groups[0].Members.Where(static member => member.UserEndpoint is { Host.Length: > 0 })
                    .Select(static member => (member.MemberId, member.ProcessId, new DnsEndPoint(member.UserEndpoint!.Host, 1))).ToList();
            },
            cancellation);

    private Task<TResult> CallAsync<TResponse, TResult>(
        string group, IApiRequest request, Func<TResponse, TResult> read, CancellationToken cancellation)
        where TResponse : IApiResponse, new() => cluster.RetryAsync(
            async token =>
            {
                var coordinator = await cluster.FindCoordinatorAsync(group, CoordinatorKind.Group, token);
                var connection = await cluster.ConnectAsync(coordinator, ConnectionPurpose.General, token);
                return read(await connection.SendAsync<TResponse>(request, token));
            },
            cancellation);
}
