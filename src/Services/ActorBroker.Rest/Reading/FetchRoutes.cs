using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;

namespace ActorBroker.Rest.Reading;

/// <summary>The stateless, long-polling fetch. It reads only committed records.</summary>
internal sealed class FetchRoutes(RestNode node)
{
    /// <summary>A long poll is split into several fetches, so that each has the full retry timeout.</summary>
    private const int MaxFetchWaitMs = 5000;

    private static readonly string[] Parameters = ["offset", "timestamp", "timeout", "max_records", "max_bytes", "format", "key_format"];

    public ServiceRoute[] Routes =>
    [
        new("GET", "/topics/{topic}/partitions/{partition}/records", "Fetches records from an offset or a time.", FetchAsync)
        {
            ReturnsRecords = true,
            Query = Parameters,
        },
    ];

    private async Task FetchAsync(ServiceRequest request)
    {
        var name = request.Topic(AclOperation.Read);
        request.CheckQuery(Parameters);

        // Clients of Redpanda's proxy request a v2 media type, and expect a bare array.
        var v2 = MediaTypes.FormatIn(request.Http.Request.Headers.Accept.ToString()) is { } type ? EmbeddedFormat.Resolve(type, 406) : null;
        var writer = v2 is null ? RecordJsonWriter.From(request) : new RecordJsonWriter(v2, v2, EmbeddedFormat.Binary);
        var page = new RecordPage(request, node);
        var clients = node.ClientsOf(request);
        using var reservation = node.ReserveConsumer();
        using var ended = request.CreateStreamCancellation();
        var topic = await clients.GetTopicAsync(name, create: false, ended.Token).ConfigureAwait(false);
        var partition = new TopicPartition(name, request.Partition(topic));
        var next = (await ReadPositions.ResolveAsync(request, [partition], "earliest").ConfigureAwait(false))[partition];
        long end, previous;
        page.StartTimeout();
        do
        {
            previous = next;
            var data = await clients.AtLeaderAsync(partition, ConnectionPurpose.Fetch, FetchWithinQuotaAsync, ended.Token)
                .ConfigureAwait(false);
            if (data is null)
            {
                end = await request.OffsetAsync(partition, OffsetSpec.Latest, readCommitted: true).ConfigureAwait(false);
                break;
            }

            if (data.ErrorCode == ErrorCode.OffsetOutOfRange)
            {
                throw await ReadPositions.OutOfRangeAsync(request, partition, next).ConfigureAwait(false);
            }

            end = data.LastStableOffset;
            if (data.Records is { } payload && payload.TryGetMemory(out var bytes))
            {
                next = Fill(page, new FetchedRecords(partition, bytes, next, data.AbortedTransactions, clients.Options));
            }
        }
        while (page.Records.Count == 0 && (page.RemainingMs > 0 || (next > previous && next < end)));

        request.Http.Response.Headers["Kafka-Next-Offset"] = next.ToString(CultureInfo.InvariantCulture);
        writer = await writer.WithSchemasAsync(node, request, page.Records).ConfigureAwait(false);
        await writer.RespondAsync(request.Http.Response, page.Records, v2 is null ? [("next_offset", next), ("end_offset", end)] : null)
            .ConfigureAwait(false);

        // Returns null if the caller is still throttled at the request's timeout.
        async Task<FetchResponse.PartitionData?> FetchWithinQuotaAsync(BrokerConnection leader)
        {
            long throttleMs;
            while ((throttleMs = await WaitForQuotaAsync(clients, leader.Address.NodeId, page, ended.Token).ConfigureAwait(false)) == 0)
            {
                if (await SendAsync(clients, leader, partition, next, page, ended.Token).ConfigureAwait(false) is { } fetched)
                {
                    return fetched;
                }
            }

            request.Http.Response.Headers.RetryAfter = ((throttleMs + 999) / 1000).ToString(CultureInfo.InvariantCulture);
            return null;
        }
    }

    /// <returns>The offset to fetch next.</returns>
    private static long Fill(RecordPage page, FetchedRecords fetched)
    {
        while (fetched.TryNext(out var record))
        {
            if (!page.Fits(record))
            {
                return record.Offset;
            }

            page.Add(record);
        }

        return fetched.Position;
    }

    /// <summary>Waits until the throttle or the request's timeout ends, and returns the remaining throttle time.</summary>
    private static async ValueTask<long> WaitForQuotaAsync(
        CallerClients clients, int leader, RecordPage page, CancellationToken cancellation)
    {
        while (Math.Min(clients.FetchThrottleMs(leader), page.RemainingMs) is > 0 and var waitMs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(waitMs), clients.Time, cancellation).ConfigureAwait(false);
        }

        return clients.FetchThrottleMs(leader);
    }

    /// <returns>Null if a quota withheld the records.</returns>
    private static async Task<FetchResponse.PartitionData?> SendAsync(
        CallerClients clients, BrokerConnection leader, TopicPartition partition, long offset, RecordPage page,
        CancellationToken cancellation)
    {
        var maxBytes = (int)Math.Min(page.RemainingBytes, page.RemainingRecords * 65_536L);
        var wanted =
            new FetchRequest.FetchPartition { Partition = partition.Partition, FetchOffset = offset, PartitionMaxBytes = maxBytes };
        var fetch = new FetchRequest
        {
            MaxWaitMs = Math.Min(page.RemainingMs, MaxFetchWaitMs),
            MinBytes = 1,
            MaxBytes = maxBytes,
            IsolationLevel = 1,
            Topics = [new() { Topic = partition.Topic, Partitions = [wanted] }],
        };
        var response = await leader.SendAsync<FetchResponse>(fetch, leader.Versions.Choose(ApiKey.Fetch), cancellation, fetch.MaxWaitMs)
            .ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        if (response.ThrottleTimeMs > 0)
        {
            clients.ThrottleFetches(leader.Address.NodeId, response.ThrottleTimeMs);
        }

        var data = response.Responses is [{ Partitions: [var only] }] ? only : null;
        return data is null || data.ErrorCode is ErrorCode.None or ErrorCode.OffsetOutOfRange
            ? data
            : throw new KafkaException(data.ErrorCode, $"Failed to fetch {partition}: {data.ErrorCode.Message()}");
    }
}
