using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Reading;

/// <summary>Streams a topic as server-sent events. An event id holds all positions, so any node can resume the stream.</summary>
internal sealed class TailRoutes(RestNode node)
{
    private const int KeepAliveMs = 5000;
    private const int FlushBytes = 64 * 1024;

    private static readonly string[] Parameters = ["partition", "offset", "timestamp", "max_records", "format", "key_format"];

    public ServiceRoute[] Routes =>
    [
        new("GET", "/topics/{topic}/tail", "Streams records as server-sent events, resuming after Last-Event-ID.", TailAsync)
        {
            ReturnsRecords = true,
            Query = Parameters,
            Event = static () => RestJson.Default.JsonNode,
        },
    ];

    private async Task TailAsync(ServiceRequest request)
    {
        var name = request.Topic(AclOperation.Read);
        request.CheckQuery(Parameters);
        var writer = RecordJsonWriter.From(request);
        var count = request.Number("max_records", 1) ?? long.MaxValue;
        using var reservation = node.ReserveConsumer();
        using var ended = request.CreateStreamCancellation();
        var next = await FindStartAsync(request, name).ConfigureAwait(false);
        var response = request.Http.Response;
        response.ContentType = "text/event-stream";
        response.Headers["X-Accel-Buffering"] = "no";

        // An id without data lets a client resume from here even if it disconnects before the first record.
        await response.WriteAsync($"id: {ReadPositions.FormatEventId(next)}\n\n", ended.Token).ConfigureAwait(false);
        var consumer = new KafkaConsumer(node.ClientsOf(request).Options);
        try
        {
            await StreamAsync(request, consumer, next, writer, count, ended.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or ServiceException)
        {
            var problem = RestErrors.From(error);
            var json = JsonSerializer.Serialize(new RestError(RestErrors.CodeOf(problem), problem.Message), RestJson.Default.RestError);
            await response.WriteAsync($"event: error\ndata: {json}\n\n", ended.Token).ConfigureAwait(false);
        }
        finally
        {
            await consumer.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<Dictionary<TopicPartition, long>> FindStartAsync(ServiceRequest request, string name)
    {
        var topic = await node.ClientsOf(request).GetTopicAsync(name, create: false, request.Cancellation).ConfigureAwait(false);
        var partitions = Select(request, topic);
        var given = request.Http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } id
            ? ReadPositions.ParseEventId(id, topic)
            : await ReadPositions.ResolveAsync(request, partitions, "latest").ConfigureAwait(false);
        var next = partitions.ToDictionary(static partition => partition, partition => given.GetValueOrDefault(partition));
        foreach (var (partition, end) in await request.OffsetsAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false))
        {
            if (next[partition] > end)
            {
                throw await ReadPositions.OutOfRangeAsync(request, partition, next[partition]).ConfigureAwait(false);
            }
        }

        return next;
    }

    private async Task StreamAsync(
        ServiceRequest request, KafkaConsumer consumer, Dictionary<TopicPartition, long> next, RecordJsonWriter writer, long count,
        CancellationToken cancellation)
    {
        using var buffer = new BodyBuffer();
        consumer.Assign(next);
        var checkAt = node.Time.NowMs() + KeepAliveMs;
        while (count > 0)
        {
            var wait = TimeSpan.FromMilliseconds(KeepAliveMs);
            while (count > 0 && buffer.Length < FlushBytes
                && await consumer.ConsumeAsync(wait, cancellation).ConfigureAwait(false) is { } record)
            {
                next[record.Partition] = record.Offset + 1;
                var resolved = await writer.WithSchemasAsync(node, request, [record]).ConfigureAwait(false);
                WriteEvent(buffer, resolved, record, ReadPositions.FormatEventId(next));
                (wait, count) = (TimeSpan.Zero, count - 1);
            }

            if (buffer.Length == 0)
            {
                buffer.Write(":\n\n"u8);
            }

            await request.Http.Response.Body.WriteAsync(buffer.Written, cancellation).ConfigureAwait(false);
            buffer.Discard(buffer.Length);
            if (node.Time.NowMs() >= checkAt)
            {
                // Follows added partitions, and ends the stream if the topic was deleted.
                var topic = await node.ClientsOf(request).GetTopicAsync(request.Route("topic"), create: false, cancellation)
                    .ConfigureAwait(false);
                var added = Select(request, topic).Except(next.Keys).ToList();
                if (added.Count > 0)
                {
                    added.ForEach(partition => next[partition] = 0);
                    consumer.Assign(next);
                }

                checkAt = node.Time.NowMs() + KeepAliveMs;
            }
        }
    }

    private static TopicPartition[] Select(ServiceRequest request, TopicDescription topic) => request.Number("partition", 0) is { } only
        ? [new TopicPartition(topic.Name, RestErrors.CheckPartition(topic, only))]
        : [.. topic.AllPartitions()];

    private static void WriteEvent(BodyBuffer buffer, RecordJsonWriter writer, ConsumeResult record, string id)
    {
        Encoding.UTF8.GetBytes($"id: {id}\ndata: ", buffer);
        var start = buffer.Length;
        using (var json = buffer.CreateJsonWriter())
        {
            writer.Write(json, record);
        }

        // Stored JSON may have line breaks between its tokens, which would end the event.
        buffer.Written.Span[start..].Replace((byte)'\n', (byte)' ');
        buffer.Written.Span[start..].Replace((byte)'\r', (byte)' ');
        buffer.Write("\n\n"u8);
    }
}
