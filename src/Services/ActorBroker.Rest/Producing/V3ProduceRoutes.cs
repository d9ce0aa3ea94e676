using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;

namespace ActorBroker.Rest.Producing;

/// <summary>The v3 produce routes. A request with one record is a stream of length one.</summary>
internal sealed class V3ProduceRoutes(RestNode node)
{
    private const string Path = "/v3/clusters/{cluster}/topics/{topic}/records";
    private const int MaxIdLength = 80;
    private const int MaxRecordsInFlight = 1024;
    private const int MaxShortBodyBytes = 1024 * 1024;

    public ServiceRoute[] Routes =>
    [
        new("POST", Path, "Produces one record, or a stream of concatenated records.", StreamAsync)
        {
            StreamsBody = true,
            Body = static () => RestJson.Default.V3Record,
            Response = static () => RestJson.Default.V3Report,
        },
        new("POST", Path + ":batch", "Produces a batch of records.", ProduceBatchAsync)
        {
            Body = static () => RestJson.Default.V3Batch,
            Response = static () => RestJson.Default.V3BatchReport,
        },
    ];

    private static V3Report Failure(Exception error)
    {
        var problem = RestErrors.From(error);
        return new V3Report(ErrorCode: RestErrors.CodeOf(problem), Message: problem.Message);
    }

    private V3Report Report(V3ParsedRecord parsed, DeliveryReport delivery) => delivery.Metadata is not { } stored
        ? Failure(delivery.Error!)
        : new V3Report(
            ErrorCode: 200, ClusterId: node.Context.ClusterId, TopicName: stored.Partition.Topic, PartitionId: stored.Partition.Partition,
            Offset: stored.Offset, Timestamp: DateTimeOffset.FromUnixTimeMilliseconds(stored.TimestampMs).UtcDateTime,
            Key: parsed.Key, Value: parsed.Value);

    private ValueTask<TopicDescription> GetTopicAsync(ServiceRequest request)
    {
        var name = request.Topic(AclOperation.Write);
        node.CheckCluster(request);
        BodyBuffer.RejectCompressed(request.Http.Request);
        return node.ClientsOf(request).GetTopicAsync(name, create: true, request.Cancellation);
    }

    private async Task ProduceBatchAsync(ServiceRequest request)
    {
        var topic = await GetTopicAsync(request).ConfigureAwait(false);
        var entries = await ReadEntriesAsync(request).ConfigureAwait(false);
        List<V3Report> reports = [];
        List<(string? Id, V3ParsedRecord Parsed)> valid = [];
        var encoder = new SchemaEncoder(node, request, topic.Name);
        foreach (var entry in entries)
        {
            try
            {
                valid.Add((entry.Id, await encoder.ParseAsync(entry, topic).ConfigureAwait(false)));
            }
            catch (ServiceException problem)
            {
                reports.Add(Failure(problem) with { Id = entry.Id });
            }
        }

        var records = valid.ConvertAll(static entry => entry.Parsed.Record);
        var deliveries = await RecordSender.SendAsync(request, node.ClientsOf(request), topic, records).ConfigureAwait(false);
        reports.AddRange(valid.Zip(deliveries, (entry, delivery) => Report(entry.Parsed, delivery) with { Id = entry.Id }));
        var bySuccess = reports.ToLookup(static report => report.ErrorCode == 200);
        var result = new V3BatchReport(
            [.. bySuccess[true].Select(static report => report with { ErrorCode = null })], [.. bySuccess[false]]);
        request.Http.Response.StatusCode = 207;
        await request.RespondAsync(result, RestJson.Default.V3BatchReport).ConfigureAwait(false);
    }

    private async Task<V3Record[]> ReadEntriesAsync(ServiceRequest request)
    {
        using var body = new BodyBuffer();
        await body.ReadBodyAsync(request).ConfigureAwait(false);
        var json = JsonBytes.Normalize(body.Written).Span;

        // Count before deserializing, because an entry takes much more memory than its JSON.
        var reader = JsonBytes.CreateReader(json);
        for (var count = 0; reader.Read();)
        {
            JsonBytes.CheckDepth(ref reader, node.MaxJsonDepth);
            if (reader.TokenType == JsonTokenType.StartObject && reader.CurrentDepth == 2 && ++count > node.Options.MaxRecords)
            {
                throw RestErrors.TooManyRecords(node.Options.MaxRecords);
            }
        }

        var entries = RequestValues.Required(JsonSerializer.Deserialize(json, RestJson.Default.V3Batch)?.Entries ?? [], "entries");
        var error = entries.Length == 0 ? "Empty batch."
            : entries.Any(static entry => entry.Id is not { Length: > 0 and <= MaxIdLength })
                ? $"Each batch entry needs an id of 1 to {MaxIdLength} characters."
            : entries.DistinctBy(static entry => entry.Id).Count() < entries.Length ? "Batch entry IDs are not distinct."
            : null;
        return error is null ? entries : throw RestErrors.Create(RestErrors.InvalidBatch, error);
    }

    private async Task StreamAsync(ServiceRequest request)
    {
        var topic = await GetTopicAsync(request).ConfigureAwait(false);
        var key = IdempotentWrite.KeyOf(request);
        var length = request.Http.Request.ContentLength;
        using var ended = length <= MaxShortBodyBytes ? new CancellationTokenSource() : request.CreateStreamCancellation();
        using var splitter = new JsonStreamSplitter(node.MaxJsonDepth);
        List<Task<V3Report>> inFlight = [];
        var encoder = new SchemaEncoder(node, request, topic.Name);
        long count = 0, received = 0;
        request.Http.Response.ContentType = MediaTypes.Json;
        try
        {
            // Each round produces the records that have arrived, and reports them before it waits for more.
            for (var isCompleted = false; !isCompleted;)
            {
                await WriteReportsAsync(request, inFlight, flush: true).ConfigureAwait(false);
                var read = await ReadAsync(request, ended).ConfigureAwait(false);
                encoder.Reset();
                received += read.Buffer.Length;
                isCompleted = read.IsCompleted || received == length;
                splitter.Append(read.Buffer);
                request.Http.Request.BodyReader.AdvanceTo(read.Buffer.End);
                while (splitter.TryRead(out var json))
                {
                    request.ReserveBody(json.Length);
                    var (parsed, failure) = await ParseAsync(encoder, topic, json).ConfigureAwait(false);
                    inFlight.Add(failure ?? ProduceAsync(request, topic, parsed!, key is null ? null : $"{key}\n{count}"));
                    count++;
                    if (key is not null || inFlight.Count == MaxRecordsInFlight)
                    {
                        await WriteReportsAsync(request, inFlight, flush: true).ConfigureAwait(false);
                    }
                }

                request.ReserveBody(splitter.PendingBytes);
            }

            if (splitter.PendingBytes > 0 || count == 0)
            {
                throw new JsonException(splitter.PendingBytes > 0 ? "The body ends inside a record." : "The body is empty.");
            }
        }
        catch (Exception error) when (error is JsonException or ServiceException && count > 0)
        {
            inFlight.Add(Task.FromResult(Failure(error)));
        }

        await WriteReportsAsync(request, inFlight, flush: false).ConfigureAwait(false);
    }

    private async ValueTask<ReadResult> ReadAsync(ServiceRequest request, CancellationTokenSource ended)
    {
        ended.Token.ThrowIfCancellationRequested();
        using var idle = node.Time.Timeout(Timeout.InfiniteTimeSpan, ended.Token);
        var reading = request.Http.Request.BodyReader.ReadAsync(idle.Token);
        if (!reading.IsCompleted)
        {
            idle.CancelAfter(node.Context.Options.Http.IdleTimeoutMs);
        }

        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (idle.IsCancellationRequested && !ended.IsCancellationRequested)
        {
            throw RestErrors.Create(408, "The stream was idle for too long (http.idle-timeout). Send a newline to keep it open.");
        }
    }

    private static async ValueTask<(V3ParsedRecord? Parsed, Task<V3Report>? Failure)> ParseAsync(
        SchemaEncoder encoder, TopicDescription topic, ReadOnlyMemory<byte> json)
    {
        try
        {
            var source = JsonSerializer.Deserialize(json.Span, RestJson.Default.V3Record)!;
            return (await encoder.ParseAsync(source, topic).ConfigureAwait(false), null);
        }
        catch (Exception error) when (error is JsonException or ServiceException)
        {
            return (null, Task.FromResult(Failure(error)));
        }
    }

    /// <summary>Enqueues a record before it first yields, so the records keep their order.</summary>
    private async Task<V3Report> ProduceAsync(ServiceRequest request, TopicDescription topic, V3ParsedRecord parsed, string? key)
    {
        try
        {
            var clients = node.ClientsOf(request);
            return Report(parsed, key is null
                ? await RecordSender.SendOneAsync(clients.Producer, parsed.Record).ConfigureAwait(false)
                : (await new IdempotentWrite(request, clients, topic, key, [parsed.Record]).SendAsync().ConfigureAwait(false))[0]);
        }
        catch (ServiceException error)
        {
            return Failure(error);
        }
    }

    private static async ValueTask WriteReportsAsync(ServiceRequest request, List<Task<V3Report>> inFlight, bool flush)
    {
        var output = request.Http.Response.BodyWriter;
        foreach (var pending in inFlight)
        {
            var report = await pending.ConfigureAwait(false);
            if (!request.Http.Response.HasStarted)
            {
                await request.Http.Response.StartAsync().ConfigureAwait(false);
            }

            output.Write(JsonSerializer.SerializeToUtf8Bytes(report, RestJson.Default.V3Report));
            output.Write("\r\n"u8);
        }

        if (flush && inFlight.Count > 0)
        {
            await output.FlushAsync(request.Cancellation).ConfigureAwait(false);
        }

        inFlight.Clear();
    }
}
