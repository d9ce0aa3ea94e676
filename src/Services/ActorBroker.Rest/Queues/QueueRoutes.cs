using System.Globalization;
using System.Net;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Access;
using ActorBroker.Protocol;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;

namespace ActorBroker.Rest.Queues;

internal readonly record struct QueueKey(string Principal, PrincipalGroups Memberships, IPAddress Address, string Group, Guid TopicId);

/// <summary>Queue consumption on share groups. Any node receives, and a receipt leads back to the node that holds the lock.</summary>
internal sealed class QueueRoutes(RestNode node)
{
    private const string Path = "/topics/{topic}/queues/{group}/";

    private static readonly Backoff RetryBackoff = new(100, 400);
    private static readonly string[] Parameters = ["timeout", "max_records", "format", "key_format"];

    private readonly QueueInitializer initializer = new(node);

    public IdleTable<QueueKey, QueueReader> Readers { get; } = new(node);

    public ServiceRoute[] Routes =>
    [
        new("POST", Path + "receive", "Locks and returns records.", ReceiveAsync) { ReturnsRecords = true, Query = Parameters },
        Route("acknowledge", "Marks received records as processed.", AcknowledgeType.Accept),
        Route("release", "Returns received records for redelivery.", AcknowledgeType.Release),
        Route("reject", "Discards received records, or sends them to the group's dead-letter topic.", AcknowledgeType.Reject),
        Route("renew", "Extends the locks of received records.", AcknowledgeType.Renew),
    ];

    private ServiceRoute Route(string name, string summary, AcknowledgeType type) =>
        new("POST", Path + name, summary, request => AcknowledgeAsync(request, type))
        {
            Body = static () => RestJson.Default.ReceiptList,
            Response = static () => RestJson.Default.ReceiptResults,
        };

    private async Task ReceiveAsync(ServiceRequest request)
    {
        var (name, group) = (request.Topic(AclOperation.Read), request.Group(AclOperation.Read));
        request.CheckQuery(Parameters);
        if ((await request.ReadBodyAsync().ConfigureAwait(false)).AsSpan().ContainsAnyExcept("{} \t\r\n"u8))
        {
            throw RestErrors.Create(400, $"This route has no body. Use the query parameters {string.Join(", ", Parameters)}.");
        }

        // A disabled registry must fail the request before it uses up a record's delivery attempts.
        var writer = await RecordJsonWriter.From(request).WithSchemasAsync(node, request, []).ConfigureAwait(false);
        var page = new RecordPage(request, node, defaultRecords: 1);
        var clients = node.ClientsOf(request);
        var topic = await clients.GetTopicAsync(name, create: false, request.Cancellation).ConfigureAwait(false);
        var key = new QueueKey(request.Caller.Principal, request.Caller.Groups, request.Caller.Address, group, topic.TopicId);
        using var lease = Readers.Use(key, () => new QueueReader(node, clients.Options, group, topic))!;
        var reader = lease.Value;
        if (reader.InitializedPartitions < topic.Partitions.Count
            && (await QueueInitializer.FindMissingAsync(request, group, topic).ConfigureAwait(false)).Length > 0)
        {
            // Only one node initializes groups, because a second initialization would redeliver records.
            if (node.Context.LiveBrokers is [var first, ..] && first != node.Context.NodeId)
            {
                await request.ForwardAsync(first, []).ConfigureAwait(false);
                return;
            }

            await initializer.InitializeAsync(request, group, topic).ConfigureAwait(false);
        }

        reader.InitializedPartitions = topic.Partitions.Count;
        await PollAsync(request, reader, name, page).ConfigureAwait(false);
        writer = await writer.WithSchemasAsync(node, request, page.Records).ConfigureAwait(false);
        await writer.RespondAsync(
            request.Http.Response, page.Records, [("lock_ms", reader.LockMs)], record => reader.ReceiptOf(record).ToString())
                .ConfigureAwait(false);
    }

    private async Task PollAsync(ServiceRequest request, QueueReader reader, string name, RecordPage page)
    {
        using var ended = request.CreateStreamCancellation();
        page.StartTimeout();
        var (failures, throttleMs) = (0, 0);
        for (var waits = false; !waits || (page.Records.Count == 0 && page.RemainingMs > 0); waits = true)
        {
            var delay = TimeSpan.FromMilliseconds(Math.Min(throttleMs, page.RemainingMs));
            await Task.Delay(delay, node.Time, ended.Token).ConfigureAwait(false);
            var topic = await node.ClientsOf(request).GetTopicAsync(name, create: false, ended.Token).ConfigureAwait(false);
            if (await reader.FetchAsync(topic, page, waits, ended.Token).ConfigureAwait(false) is { } failure && page.Records.Count == 0)
            {
                // An unavailable partition must not look like an empty queue.
                await Task.Delay(RetryBackoff.Delay(++failures), node.Time, ended.Token).ConfigureAwait(false);
                if (page.RemainingMs == 0)
                {
                    throw RestErrors.Create(503, $"Failed to read all partitions of {name}; retry the request. {failure.Message}");
                }
            }

            throttleMs = reader.ThrottleMs(topic);
        }

        if (throttleMs > 0 && page.Records.Count == 0)
        {
            request.Http.Response.Headers.RetryAfter = ((throttleMs + 999L) / 1000).ToString(CultureInfo.InvariantCulture);
        }

        if (ended.IsCancellationRequested)
        {
            await reader.AcknowledgeAsync(page.Records.Select(reader.ReceiptOf), AcknowledgeType.Release).ConfigureAwait(false);
            ended.Token.ThrowIfCancellationRequested();
        }
    }

    private async Task AcknowledgeAsync(ServiceRequest request, AcknowledgeType type)
    {
        var (name, group) = (request.Topic(AclOperation.Read), request.Group(AclOperation.Read));
        var body = await request.ReadJsonAsync(RestJson.Default.ReceiptList).ConfigureAwait(false);
        var receipts = body.Receipts.Length <= node.Options.MaxRecords
            ? RequestValues.Required(body.Receipts, "receipts").Select(QueueReceipt.Parse).ToHashSet()
            : throw RestErrors.TooManyRecords(node.Options.MaxRecords);
        var topic = await node.ClientsOf(request).GetTopicAsync(name, create: false, request.Cancellation).ConfigureAwait(false);
        var byNode = receipts.ToLookup(static receipt => receipt.NodeId);
        List<ReceiptFailure> failures = [];
        foreach (var local in byNode[node.Context.NodeId].GroupBy(static receipt => receipt.Reader))
        {
            using var lease = Readers.Find((key, reader) =>
                reader.Id == local.Key && key.Principal == request.Caller.Principal && key.Group == group && key.TopicId == topic.TopicId);
            failures.AddRange(lease is null
                ? local.Select(Lost)
                : (await lease.Value.AcknowledgeAsync(local, type).ConfigureAwait(false))
                    .Select(static item => Failure(item.Receipt, item.Error)));
        }

        foreach (var remote in byNode.Where(items => items.Key != node.Context.NodeId))
        {
            failures.AddRange(node.Context.LiveBrokers.Contains(remote.Key)
                ? await ForwardAsync(request, remote).ConfigureAwait(false)
                : remote.Select(Lost));
        }

        request.Http.Response.StatusCode = failures.Count == 0 ? 200 : failures.Max(static failure => failure.ErrorCode);
        await request.RespondAsync(new ReceiptResults(receipts.Count - failures.Count, [.. failures]), RestJson.Default.ReceiptResults)
            .ConfigureAwait(false);
    }

    private static async Task<IEnumerable<ReceiptFailure>> ForwardAsync(ServiceRequest request, IGrouping<int, QueueReceipt> receipts)
    {
        var list = new ReceiptList([.. receipts.Select(static receipt => receipt.ToString())]);
        var body = JsonSerializer.SerializeToUtf8Bytes(list, RestJson.Default.ReceiptList);
        var reply = await NodeCall.SendAsync(request, receipts.Key, body).ConfigureAwait(false);
        try
        {
            return JsonSerializer.Deserialize(reply.Body, RestJson.Default.ReceiptResults)!.Failures;
        }
        catch (JsonException)
        {
            return receipts.Select(static receipt => Failure(receipt, ErrorCode.BrokerNotAvailable));
        }
    }

    private static ReceiptFailure Lost(QueueReceipt receipt) =>
        new(receipt.ToString(), 409, "The receipt is no longer valid: it was already used, or its lock has expired or was lost.");

    private static ReceiptFailure Failure(QueueReceipt receipt, ErrorCode error) => error == ErrorCode.InvalidRecordState
        ? Lost(receipt)
        : new(receipt.ToString(), 503, $"The outcome is unknown ({error.KafkaName()}), so the record may be delivered again.");
}
