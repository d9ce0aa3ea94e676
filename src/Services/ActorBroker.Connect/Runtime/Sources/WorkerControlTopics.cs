using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Runtime;

/// <summary>Commands are rare, so a consumer exists only while there are new ones.</summary>
internal sealed class WorkerControlTopics(ConnectorClients clients) : IControlTopics
{
    private const int MaxRecords = 100;
    private const int WaitMs = 100;
    private const int MaxWaits = 50;

    public async Task<long> FindCommittedAsync(string topic, string group, CancellationToken cancellationToken)
    {
        try
        {
            var committed = await clients.Admin.ListGroupOffsetsAsync(group, [new(topic, 0)], cancellation: cancellationToken);
            return committed is [{ Offset: > 0 and var offset }] ? offset : 0;
        }
        catch (KafkaException error) when (error.Error is ErrorCode.GroupAuthorizationFailed or ErrorCode.GroupIdNotFound)
        {
            // The group matters only after a move from a Java worker, so other connectors need no ACL for it.
            return 0;
        }
    }

    public async Task<(IReadOnlyList<ControlRecord> Records, long Next)> ReadAsync(
        string topic, long from, CancellationToken cancellationToken)
    {
        var description = (await clients.Admin.DescribeTopicsAsync([topic], cancellationToken))[0];
        if (description.Error == ErrorCode.UnknownTopicOrPartition)
        {
            return ([], from);
        }

        KafkaException.ThrowIf(description.Error, $"failed to describe the signal topic {topic}");
        var partition = new TopicPartition(topic, 0);
        var specs = new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest };
        var end = (await clients.Admin.ListOffsetsAsync(specs, readCommitted: true, cancellationToken))[0];
        KafkaException.ThrowIf(end.Error, $"failed to find the end of the signal topic {topic}");

        // A topic that ends earlier was created again.
        from = from > end.Offset ? 0 : from;
        if (from == end.Offset)
        {
            return ([], from);
        }

        await using var consumer = clients.CreateOutputConsumer();
        consumer.Assign([partition]);
        consumer.Seek(partition, from);
        var records = new List<ConsumeResult>();
        for (var waits = 0; records is [] && waits < MaxWaits && (consumer.PositionOf(partition) ?? from) < end.Offset; waits++)
        {
            await consumer.WaitForRecordsAsync(WaitMs, cancellationToken);
            consumer.Drain(records, MaxRecords);
        }

        return (
            [.. records.Select(static record => new ControlRecord(record.Offset, Text(record.Key), Text(record.Value)))],
            records is [.., var last] ? last.Offset + 1 : consumer.PositionOf(partition) ?? from);
    }

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? Encoding.UTF8.GetString(present.Span) : null;
}
