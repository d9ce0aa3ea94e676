using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;
using ActorBroker.Services.Runtime.Logs;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Reading;

/// <summary>Streams a topic as server-sent events. An event id holds all positions, so any node can resume the stream.</summary>
internal sealed class TailRoutes(RestNode node)
{
    private const int KeepAliveMs = 5000;
    private const int MaxPollRecords = 100;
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
        using var reservation = node.ReserveConsumer(request.Caller);
        using var ended = request.CreateStreamCancellation();
        var starts = await FindStartAsync(request, name).ConfigureAwait(false);
        var reader = new LogReader(
            node.Context, request.Caller, RestNode.ClientId, node.Options.RequestTimeoutMs, memory: node.BuffersOf(request.Caller));
        await using var closing = reader.ConfigureAwait(false);
        await reader.AddAsync(starts, ended.Token).ConfigureAwait(false);
        var next = starts.Keys.ToDictionary(static partition => partition, partition => reader.Positions[partition]);
        var response = request.Http.Response;
        response.ContentType = "text/event-stream";
        response.Headers["X-Accel-Buffering"] = "no";

        // An id without data lets a client resume from here even if it disconnects before the first record.
        var id = TailEventId.Format(next, next.Values.First().TopicId, node.Context.ServicesVersion > 0);
        await response.WriteAsync($"id: {id}\n\n", ended.Token).ConfigureAwait(false);
        try
        {
            await StreamAsync(request, reader, next, writer, count, ended.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or ServiceException)
        {
            var problem = RestErrors.From(error);
            var json = JsonSerializer.Serialize(new RestError(RestErrors.CodeOf(problem), problem.Message), RestJson.Default.RestError);
            await response.WriteAsync($"event: error\ndata: {json}\n\n", ended.Token).ConfigureAwait(false);
        }
    }

    private async Task<Dictionary<TopicPartition, LogPosition>> FindStartAsync(ServiceRequest request, string name)
    {
        var topic = await node.ClientsOf(request).GetTopicAsync(name, create: false, request.Cancellation).ConfigureAwait(false);
        var partitions = Select(request, topic);
        var given = request.Http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } id
            ? TailEventId.Parse(id, topic)
            : (await ReadPositions.ResolveAsync(request, partitions, "latest").ConfigureAwait(false))
                .ToDictionary(static one => one.Key, static one => LogPosition.At(one.Value));
        var next = partitions.ToDictionary(static one => one, one => given.GetValueOrDefault(one, LogPosition.At(0)));
        foreach (var (partition, end) in await request.OffsetsAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false))
        {
            // Without a topic id, nothing shows where the logs diverge.
            if (next[partition].TopicId == Guid.Empty && next[partition].Offset > end)
            {
                throw await ReadPositions.OutOfRangeAsync(request, partition, next[partition].Offset).ConfigureAwait(false);
            }
        }

        return next;
    }

    private async Task StreamAsync(
        ServiceRequest request, LogReader reader, Dictionary<TopicPartition, LogPosition> next, RecordJsonWriter writer, long count,
        CancellationToken cancellation)
    {
        using var buffer = new BodyBuffer();
        var checkAt = node.Time.NowMs() + KeepAliveMs;
        while (count > 0)
        {
            var records = await reader.PollAsync((int)Math.Min(count, MaxPollRecords), KeepAliveMs, cancellation).ConfigureAwait(false);
            var hasEpochs = node.Context.ServicesVersion > 0;
            foreach (var record in records)
            {
                var position = next[record.Partition] = reader.After(record);
                var resolved = await writer.WithSchemasAsync(node, request, [record]).ConfigureAwait(false);
                WriteEvent(buffer, resolved, record, TailEventId.Format(next, position.TopicId, hasEpochs));
                await (buffer.Length < FlushBytes ? Task.CompletedTask : FlushAsync(request, buffer, cancellation)).ConfigureAwait(false);
            }

            if (records is [])
            {
                buffer.Write(":\n\n"u8);
            }

            count -= records.Count;
            await FlushAsync(request, buffer, cancellation).ConfigureAwait(false);
            if (node.Time.NowMs() >= checkAt)
            {
                // Follows added partitions, and ends the stream if the topic was deleted.
                var topic = await node.ClientsOf(request).GetTopicAsync(request.Route("topic"), create: false, cancellation)
                    .ConfigureAwait(false);
                var added = Select(request, topic).Except(next.Keys).ToList();
                if (added.Count > 0)
                {
                    added.ForEach(partition => next[partition] = LogPosition.At(0));
                    await reader.AddAsync(next.IntersectBy(added, static one => one.Key), cancellation).ConfigureAwait(false);
                }

                checkAt = node.Time.NowMs() + KeepAliveMs;
            }
        }
    }

    private static async Task FlushAsync(ServiceRequest request, BodyBuffer buffer, CancellationToken cancellation)
    {
        await request.Http.Response.Body.WriteAsync(buffer.Written, cancellation).ConfigureAwait(false);
        buffer.Discard(buffer.Length);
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
