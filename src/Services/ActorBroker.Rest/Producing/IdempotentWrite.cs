using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Producing;

/// <summary>Produces a request with an <c>Idempotency-Key</c>, using the partition leader's duplicate detection (KIP-98).</summary>
/// <remarks>
/// Every node builds the same batches from the same request. A batch's producer id is a hash of the principal, the
/// key and the batch's number, and its sequence is a hash of the request's records. The leader therefore responds to a
/// retry with the original offsets, and rejects other records as out of sequence. That state is replicated with the
/// log. The hashes and the batch size must never change, or a retry during a rolling upgrade would be stored twice.
/// </remarks>
internal sealed class IdempotentWrite(
    ServiceRequest request, CallerClients clients, TopicDescription topic, string key, List<ProducerRecord> records)
{
    private const int MaxKeyLength = 255;
    private const int BatchBytes = 512 * 1024;

    /// <summary>The controller allocates producer ids upward from zero, and never reaches this range.</summary>
    private const long FirstProducerId = 1L << 62;

    private readonly DeliveryReport[] reports = new DeliveryReport[records.Count];
    private readonly long now = clients.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly int sequence = Fingerprint(records);
    private readonly string principal = request.Caller.Principal;

    public static string? KeyOf(ServiceRequest request) => request.Http.Request.Headers["Idempotency-Key"] switch
    {
        [] => null,
        [{ Length: > 0 and <= MaxKeyLength } text] => text,
        _ => throw RestErrors.Create(400, $"Idempotency-Key must appear once, and have 1 to {MaxKeyLength} characters."),
    };

    public async Task<DeliveryReport[]> SendAsync()
    {
        var count = topic.Partitions.Count;
        var keyless = (int)(ProducerIdOf(0) % count);
        var partitions = Enumerable.Range(0, records.Count).GroupBy(
            index => records[index].Partition ?? (records[index].Key is { } bytes ? Murmur2.PartitionOf(bytes.Span, count) : keyless));
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = request.Cancellation };
        await Parallel.ForEachAsync(partitions, parallel, SendPartitionAsync).ConfigureAwait(false);
        return reports;
    }

    private static int Fingerprint(List<ProducerRecord> records)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var record in records)
        {
            Add(record.Key);
            Add(record.Value);
        }

        return (int)(BinaryPrimitives.ReadUInt32BigEndian(hash.GetCurrentHash()) >> 2);

        void Add(ReadOnlyMemory<byte>? field)
        {
            Span<byte> length = stackalloc byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(length, field?.Length ?? -1);
            hash.AppendData(length);
            hash.AppendData(field.GetValueOrDefault().Span);
        }
    }

    private long ProducerIdOf(int batch)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{principal.Length}:{principal}:{batch}:{key}"));
        return FirstProducerId | (long)(BinaryPrimitives.ReadUInt64BigEndian(hash) >> 2);
    }

    /// <summary>Sends one batch at a time and stops at a failure, so that a retry completes the request in order.</summary>
    private async ValueTask SendPartitionAsync(IGrouping<int, int> indexes, CancellationToken cancellation)
    {
        var partition = new TopicPartition(topic.Name, indexes.Key);
        var remaining = new Queue<int>(indexes);
        try
        {
            for (var number = 0; remaining.Count > 0; number++)
            {
                var (batch, count) = Build(remaining, number);
                var stored = await clients.AtLeaderAsync(
                    partition, ConnectionPurpose.General, leader => AppendAsync(leader, partition, batch, cancellation), cancellation)
                    .ConfigureAwait(false);
                for (var delta = 0; delta < count; delta++)
                {
                    var index = remaining.Dequeue();
                    var timestamp = stored.LogAppendTimeMs >= 0 ? stored.LogAppendTimeMs : records[index].TimestampMs ?? now;
                    reports[index] = new DeliveryReport(new RecordMetadata(partition, stored.BaseOffset + delta, timestamp), null);
                }
            }
        }
        catch (KafkaException error) when (error.Error == ErrorCode.OutOfOrderSequenceNumber)
        {
            throw RestErrors.Create(422, "The Idempotency-Key was already used for different records. Use a new key for each request.");
        }
        catch (KafkaException error)
        {
            foreach (var index in remaining)
            {
                reports[index] = new DeliveryReport(null, error);
            }
        }
    }

    private (byte[] Batch, int Count) Build(IEnumerable<int> indexes, int number)
    {
        using var builder = new RecordBatchBuilder(new() { ProducerId = ProducerIdOf(number), ProducerEpoch = 0, BaseSequence = sequence });
        long size = 0;
        foreach (var record in indexes.Select(index => records[index]))
        {
            // Not the encoded size, which depends on the clock.
            size += 32 + (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)
                + (record.Headers?.Sum(static header => 8 + header.Key.Length + (header.Value?.Length ?? 0)) ?? 0);
            if (size > BatchBytes && builder.Count > 0)
            {
                break;
            }

            builder.Append(record.TimestampMs ?? now, OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), record.Headers);
        }

        var count = builder.Count;
        return (builder.BuildArray(), count);
    }

    private async Task<ProduceResponse.PartitionProduceResponse> AppendAsync(
        BrokerConnection leader, TopicPartition partition, byte[] batch, CancellationToken cancellation)
    {
        var produce = new ProduceRequest
        {
            Acks = (short)Acks.All,
            TimeoutMs = clients.Options.RequestTimeoutMs,
            TopicData =
                [new() { Name = topic.Name, PartitionData = [new() { Index = partition.Partition, Records = new MemoryRecords(batch) }] }],
        };
        var result = (await leader.SendAsync<ProduceResponse>(produce, cancellation).ConfigureAwait(false))
            .Responses[0].PartitionResponses[0];
        KafkaException.ThrowIf(result.ErrorCode, result.ErrorMessage);
        return result;
    }
}
