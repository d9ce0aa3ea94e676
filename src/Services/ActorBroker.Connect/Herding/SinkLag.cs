using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.State;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Herding;

/// <summary>How far a sink's committed offset is behind the end of a partition.</summary>
/// <param name="Task">The task that the partition is assigned to, if any.</param>
internal sealed record SinkLag(TopicPartition Partition, long? Committed, long Start, long End, int? Task)
{
    /// <summary>Gets the coordinator's report; null without a committed offset, or if the coordinator does not measure lag.</summary>
    public PartitionLagReport? Measured { get; init; }

    public long Lag => Measured?.Records ?? Math.Max(0, End - Math.Max(Committed ?? 0, Start));

    /// <summary>Reads the lag with the connector's own permissions. The list is empty if the lag is unavailable.</summary>
    public static async Task<List<SinkLag>> TryReadAsync(ConnectWorker worker, StoredConnector connector, CancellationToken cancellation)
    {
        try
        {
            var prepared = new PreparedConnector(worker, connector);
            using var admin = new KafkaAdmin(prepared.Setup.Access.CreateAdminOptions([]));
            var partitions = await ListPartitionsAsync(admin, prepared, cancellation).ConfigureAwait(false);
            var group = worker.Runtime.SinkGroupOf(prepared.Setup.Context);
            return partitions is [] ? [] : await ReadAsync(admin, group, partitions, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or PluginSettingsException or ArgumentException
            or TimeoutException)
        {
            return [];
        }
    }

    private static async Task<List<TopicPartition>> ListPartitionsAsync(
        KafkaAdmin admin, PreparedConnector sink, CancellationToken cancellation)
    {
        var names = (sink.Setting("topics") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var pattern = names is [] ? new JavaRegex(sink.Setting("topics.regex") ?? "") : null;
        var topics = await (pattern is null
            ? admin.DescribeTopicsAsync(names.Distinct(), cancellation)
            : admin.ListTopicsAsync(false, cancellation))
            .ConfigureAwait(false);
        return
        [
            .. from topic in topics
               where pattern?.IsMatch(topic.Name) != false
               from partition in topic.Partitions
               where partition.Leader >= 0
               orderby topic.Name, partition.Partition
               select new TopicPartition(topic.Name, partition.Partition),
        ];
    }

    private static async Task<List<SinkLag>> ReadAsync(
        KafkaAdmin admin, string group, List<TopicPartition> partitions, CancellationToken cancellation)
    {
        var committed = (await admin.ListGroupOffsetsAsync(group, cancellation: cancellation).ConfigureAwait(false))
            .Where(static one => one.Offset >= 0).ToDictionary(static one => one.Partition, static one => (long?)one.Offset);
        var members = (await admin.DescribeGroupsAsync([group], cancellation).ConfigureAwait(false))[0].Members;
        var starts = await ListAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = await ListAsync(OffsetSpec.Latest).ConfigureAwait(false);
        var measured = (await admin.Lag.TryDescribeAsync(group, cancellation).ConfigureAwait(false))?.Partitions
            .ToDictionary(static one => one.Partition);
        return [.. partitions.Where(ends.ContainsKey)
            .Select(one => new SinkLag(one, committed.GetValueOrDefault(one), starts.GetValueOrDefault(one), ends[one], TaskOf(one))
            {
                Measured = measured?.GetValueOrDefault(one),
            })];

        int? TaskOf(TopicPartition partition) => members.FirstOrDefault(member => member.Assignment.Contains(partition)) is { } owner
            && int.TryParse(owner.ClientId.Split('-')[^1], CultureInfo.InvariantCulture, out var task) ? task : null;

        async Task<Dictionary<TopicPartition, long>> ListAsync(OffsetSpec spec) =>
            (await admin.ListOffsetsAsync(partitions.ToDictionary(static one => one, _ => spec), false, cancellation).ConfigureAwait(false))
            .Where(static one => one.Error == ErrorCode.None).ToDictionary(static one => one.Partition, static one => one.Offset);
    }
}
