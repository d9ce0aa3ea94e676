using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// Transforms, serializes and sends a source's batches. A batch is serialized before any of it is sent, as far as memory
/// allows, so that a task which keeps failing at one record does not repeat the earlier records at each restart.
/// </summary>
internal sealed class SourceWriter(
    TaskRun run, ConnectorClients clients, RecordPipeline pipeline, KafkaProducer producer, ProducerOptions options)
{
    /// <summary>The size from which a record keeps its name until it is acknowledged, because its topic may not allow that size.</summary>
    private const int NamedRecordBytes = 16 << 10;

    private readonly RecordErrorPolicy errors = new(run, clients.Spec.Common);
    private readonly ReplayFilter replay = new(clients, options.Partitioner, run.Log);
    private readonly int maxRequestBytes = options.MaxRequestBytes;
    private readonly List<ProducerRecord> staged = [];
    private readonly Dictionary<int, string> stagedPlaces = [];
    private readonly HashSet<string> readyTopics = [];
    private readonly Queue<(Task Done, long Bytes)> inFlight = [];
    private ArrayBufferWriter<byte> buffer = new();
    private (int Records, long Bytes) lastSent;
    private long inFlightBytes;
    private string? checkedTopic;

    public SourceLedger Ledger { get; } = new();

    /// <summary>Returns when the batch is in the producer's buffer.</summary>
    /// <returns>Null if the batch was dropped (<see cref="SourceBatch.OnRejected"/>).</returns>
    public async Task<SentBatch?> WriteAsync(SourceBatch batch)
    {
        var number = Ledger.Add(batch);
        var delivery =
            new BatchDelivery(run, clients.Spec.IsExactlyOnce ? null : errors, batch.Positions, () => Ledger.MarkWritten(number));
        var (records, limit, bytes) = (batch.Records, run.Runtime.Memory.ClientBytes, 0L);
        while (inFlight.TryPeek(out var oldest) && (oldest.Done.IsCompleted || inFlightBytes > limit))
        {
            await oldest.Done.WaitAsync(run.Stopping);
            inFlightBytes -= inFlight.Dequeue().Bytes;
        }

        for (var next = 0; next < records.Count;)
        {
            if (next > 0)
            {
                await producer.FlushAsync(run.Aborting);
            }

            // Only now has the source released the previous records.
            run.Runtime.Memory.Reclaim(lastSent.Records, lastSent.Bytes);
            try
            {
                next = await StageAsync(batch, next, limit);
            }
            catch (RecordFailedException failure) when (next == 0 && !failure.IsOutage && batch.OnRejected is { } reject)
            {
                ClearStaged();
                reject(failure);
                return null;
            }

            bytes = buffer.WrittenCount;
            await run.WriteAsync(() => SendAsync(delivery));
            if (TaskMemoryBudget.IsHuge(lastSent.Records, lastSent.Bytes))
            {
                // The copies of this record must be gone before the source reads the next one.
                buffer = new();
                await producer.FlushAsync(run.Aborting);
                run.Runtime.Memory.Reclaim(lastSent.Records, lastSent.Bytes);
            }
        }

        var done = delivery.Seal();
        inFlight.Enqueue((done, bytes));
        inFlightBytes += bytes;
        return new(done, batch.Positions, batch.OnDelivered, batch.IsPartial ? 0 : number);
    }

    /// <summary>Serializes records until the buffer reaches a limit. Returns the index of the first record that is left.</summary>
    private async ValueTask<int> StageAsync(SourceBatch batch, int next, long limit)
    {
        var (count, cancellation) = (batch.Records.Count, run.Aborting);
        RecordRetries retries = default;
        while (next < count && buffer.WrittenCount < limit)
        {
            var (record, before) = (batch.Records[next], staged.Count);
            try
            {
                if (pipeline.Apply(record) is { } transformed)
                {
                    await pipeline.WriteAsync(transformed, buffer, staged, cancellation);
                }
            }
            catch (Exception error) when (errors.Covers(error))
            {
                if (errors.PlanRetry(error, ref retries) is { } delay)
                {
                    await Task.Delay(delay, run.Time, run.Stopping);
                    continue;
                }

                errors.Skip(pipeline.Stage, error, RecordErrorPolicy.PlaceOf(batch, next), record, batch.Positions);
            }

            if (staged.Count > before && batch.Sequences?[next] is { } sequence && sequence != UInt128.Zero)
            {
                staged[before] = replay.Stamp(staged[before], sequence);
                if (batch.IsReplay && await replay.IsStoredAsync(staged[before], sequence, run.Stopping))
                {
                    staged.RemoveAt(before);
                }
            }

            if (staged.Count > before && Check(staged[before]) is { } problem)
            {
                staged.RemoveAt(before);
                var place = RecordErrorPolicy.PlaceOf(batch, next);
                errors.Skip(ErrorStage.Produce, new ConnectDataException(problem), place, record, batch.Positions);
            }

            if (staged.Count > before && staged[before].Value?.Length >= NamedRecordBytes)
            {
                stagedPlaces[before] = RecordErrorPolicy.PlaceOf(batch, next);
            }

            (next, retries) = (next + 1, default);
        }

        return next;
    }

    /// <summary>Returns why a record cannot be sent. If the producer rejected it, the whole transaction would fail.</summary>
    private string? Check(in ProducerRecord record)
    {
        if (checkedTopic is null || record.Topic != checkedTopic)
        {
            if (run.Runtime.CheckOutputTopic(record.Topic ?? "") is { } problem)
            {
                return problem;
            }

            checkedTopic = record.Topic;
        }

        var size = RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), record.Headers);
        if (size > maxRequestBytes - RecordBatch.HeaderSize)
        {
            return $"The record has {size} bytes. Raise producer.override.max.request.size, which is {maxRequestBytes}.";
        }

        return record.TimestampMs < 0 || record.Partition < 0 ? "The record's timestamp or partition is negative." : null;
    }

    private async ValueTask SendAsync(BatchDelivery delivery)
    {
        var (cancellation, sent) = (run.Aborting, 0);
        Action<DeliveryReport> onDelivery = delivery.Report;
        string? topic = null;
        try
        {
            for (; sent < staged.Count; sent++)
            {
                if (staged[sent].Topic != topic)
                {
                    topic = staged[sent].Topic;
                    if (clients.Spec.TopicCreation is { } rules && readyTopics.Add(topic))
                    {
                        await clients.TryCreateAsync(rules.For(topic), cancellation);
                    }

                    run.Handle.UseTopic(topic);
                }

                var callback = stagedPlaces.TryGetValue(sent, out var place) ? Naming(delivery, place) : onDelivery;
                await producer.EnqueueAsync(staged[sent], callback, cancellation);
            }
        }
        finally
        {
            delivery.AddSent(sent);
            run.Statistics.Add(TaskCounter.Bytes, buffer.WrittenCount);
            lastSent = (sent, buffer.WrittenCount);
            ClearStaged();
        }

        static Action<DeliveryReport> Naming(BatchDelivery delivery, string place) => report => delivery.Report(report, place);
    }

    private void ClearStaged()
    {
        staged.Clear();
        stagedPlaces.Clear();
        buffer.ResetWrittenCount();
    }
}

/// <summary>A batch without its records, which can be collected once they are serialized.</summary>
/// <param name="IsDelivered">Completes with whether every record was acknowledged or skipped.</param>
/// <param name="Number">Its number in the <see cref="SourceLedger"/>, or 0 if a restart does not resume after it.</param>
internal sealed record SentBatch(
    Task<bool> IsDelivered, IReadOnlyList<SourcePosition> Positions, Func<CancellationToken, ValueTask>? OnDelivered, long Number);
