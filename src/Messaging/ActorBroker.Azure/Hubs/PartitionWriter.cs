using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Azure.Hubs;

/// <summary>Appends one link's transfers to one partition, in order. Use it only in the connection's mailbox.</summary>
/// <remarks>
/// A transfer is never split, so it is stored whole or not at all. Transfers that arrive during a write share the next
/// batch. Batches are idempotent (KIP-98), so that a retry after a change of the leader stores nothing twice.
/// </remarks>
/// <param name="getProducerId">Returns an id that no other writer uses for this partition.</param>
internal sealed class PartitionWriter(Hub hub, TopicPartition partition, int maxBatchBytes, Func<Task<long>> getProducerId)
{
    private readonly Queue<PendingTransfer> waiting = [];
    private bool isWriting;
    private long? producerId;
    private short epoch;
    private int sequence;
    private long lastTimestampMs;

    public void Add(EventRecord[] records, IIncomingDelivery delivery) =>
        waiting.Enqueue(new(records, records.Sum(static record => (long)record.MaxBytes), delivery));

    public void Flush()
    {
        if (!isWriting)
        {
            _ = WriteWaitingAsync();
        }
    }

    private async Task WriteWaitingAsync()
    {
        for (isWriting = true; waiting.Count > 0;)
        {
            List<PendingTransfer> transfers = [waiting.Dequeue()];
            var bytes = RecordBatch.HeaderSize + transfers[0].MaxBytes;
            while (waiting.TryPeek(out var next) && (bytes += next.MaxBytes) <= maxBatchBytes)
            {
                transfers.Add(waiting.Dequeue());
            }

            await WriteAsync(transfers);
        }

        isWriting = false;
    }

    private async Task WriteAsync(List<PendingTransfer> transfers)
    {
        int pauseMs;
        try
        {
            pauseMs = await AppendAsync(transfers);
        }
        catch (KafkaException error) when (transfers.Count > 1 && error.Error is ErrorCode.InvalidRecord or ErrorCode.MessageTooLarge)
        {
            // One bad event must not fail the other transfers.
            foreach (var transfer in transfers)
            {
                await WriteAsync([transfer]);
            }

            return;
        }
        catch (Exception error)
        {
            // During an outage, each waiting transfer would otherwise take another timeout.
            while (error is KafkaException { IsRetriable: true } && waiting.TryDequeue(out var later))
            {
                transfers.Add(later);
            }

            transfers.ForEach(transfer => transfer.Delivery.Complete(Translate(error)));
            return;
        }

        transfers.ForEach(static transfer => transfer.Delivery.Complete(null));
        await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), hub.User.Context.Time);
    }

    private async Task<int> AppendAsync(List<PendingTransfer> transfers)
    {
        producerId ??= await getProducerId();
        try
        {
            var pauseMs = await hub.Client.ProduceAsync(partition, Build(transfers), hub.User.Context.Stopping);
            sequence = RecordBatch.SequenceAfter(sequence, transfers.Sum(static transfer => transfer.Records.Length));
            return pauseMs;
        }
        catch (KafkaException error)
        {
            // The batch may still be appended, so its sequence numbers must not be reused (KIP-360).
            var hadState = sequence > 0;
            (epoch, sequence) = (checked((short)(epoch + 1)), 0);
            if (hadState && error.Error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId)
            {
                return await AppendAsync(transfers);
            }

            throw;
        }
    }

    /// <summary>Properties take more space as headers than in AMQP. Compression lets a batch fit that the client has filled.</summary>
    private byte[] Build(List<PendingTransfer> transfers) =>
        Build(transfers, CompressionCodec.None) is var plain && plain.Length <= maxBatchBytes
            ? plain
            : Build(transfers, CompressionCodec.Lz4);

    private byte[] Build(List<PendingTransfer> transfers, CompressionCodec codec)
    {
        lastTimestampMs = Math.Max(lastTimestampMs, hub.User.Context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var properties = new BatchProperties
        {
            Codec = codec, ProducerId = producerId!.Value, ProducerEpoch = epoch, BaseSequence = sequence,
        };
        using var builder = new RecordBatchBuilder(properties, (int)transfers.Sum(static transfer => transfer.MaxBytes));
        foreach (var record in transfers.SelectMany(static transfer => transfer.Records))
        {
            builder.Append(lastTimestampMs, record.KeyField, record.Value, record.Headers);
        }

        return builder.BuildArray();
    }

    private static Exception Translate(Exception error) => error switch
    {
        KafkaException { Error: ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge } =>
            new ConditionException(Conditions.MessageSizeExceeded, $"{error.Message} Raise the topic's max.message.bytes."),

        // The batch may have been stored, which server-busy would deny.
        KafkaException { IsRetriable: true } => new TimeoutException(error.Message, error),
        _ => error,
    };

    private sealed record PendingTransfer(EventRecord[] Records, long MaxBytes, IIncomingDelivery Delivery);
}
