using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>The topic that an import or a copy writes to.</summary>
internal sealed class TransferDestination(ConsoleRequest request, TopicDescription topic, bool keepPartitions, bool keepTimestamps)
{
    /// <summary>Bounds the memory in use, and how much is still sent after a record has been rejected.</summary>
    private const int MaxUnflushedBytes = 2 << 20;
    private const int RecordOverheadBytes = 100;

    /// <exception cref="ProblemException">The topic does not exist, or the user may not describe it.</exception>
    public static async Task<TransferDestination> FindAsync(ConsoleRequest request, string name, bool keepPartitions, bool keepTimestamps)
    {
        var topic = (await request.User.Admin.DescribeTopicsAsync([name], request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(topic.Error, $"topic '{name}'");
        return new TransferDestination(request, topic, keepPartitions, keepTimestamps);
    }

    /// <exception cref="ProblemException">Partitions are kept, and the topic does not have this partition.</exception>
    public void CheckPartition(int? partition)
    {
        if (keepPartitions && partition >= topic.Partitions.Count)
        {
            throw ProblemException.BadInput(
                $"Topic '{topic.Name}' has no partition {partition}.", "Add partitions, or do not keep the original partitions.");
        }
    }

    /// <summary>Produces the records in order, and returns their number.</summary>
    /// <exception cref="ProblemException">Reading or producing failed. The hint reports how many records were written.</exception>
    public async Task<long> WriteAsync(IAsyncEnumerable<PortableRecord> records)
    {
        var (written, unflushed) = (0L, 0L);
        Exception? failure = null;
        Action<DeliveryReport> onDelivery = report =>
        {
            Interlocked.Add(ref written, report.Error is null ? 1 : 0);
            Interlocked.CompareExchange(ref failure, report.Error, null);
        };
        await request.WaitForWriteQuotaAsync().ConfigureAwait(false);
        await using (var producer = new KafkaProducer(request.User.Producer(isBulk: true)))
        {
            try
            {
                await foreach (var record in records.TakeWhile(_ => Volatile.Read(ref failure) is null).ConfigureAwait(false))
                {
                    await producer.EnqueueAsync(ToProducerRecord(record), onDelivery, request.Cancellation).ConfigureAwait(false);
                    unflushed += RecordOverheadBytes + (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
                    if (unflushed >= MaxUnflushedBytes)
                    {
                        await producer.FlushAsync(request.Cancellation).ConfigureAwait(false);
                        unflushed = 0;
                    }
                }
            }
            catch (KafkaException error)
            {
                Interlocked.CompareExchange(ref failure, error, null);
            }

            await producer.FlushAsync(request.Cancellation).ConfigureAwait(false);
        }

        return Volatile.Read(ref failure) is { } cause ? throw Describe(cause, written) : written;
    }

    private ProducerRecord ToProducerRecord(PortableRecord record) => new(
        topic.Name, record.Key, record.Value, keepPartitions ? record.Partition : null,
        keepTimestamps && record.TimestampMs >= 0 ? record.TimestampMs : null, record.Headers);

    private ProblemException Describe(Exception failure, long written)
    {
        var cause = failure is KafkaException rejection ? ProblemException.Of(rejection) : null;
        var hint = $"Records written to '{topic.Name}' by this request: {written}." + (written > 0 ? " A retry writes them again." : "");
        return new ProblemException(cause?.Status ?? 502, cause?.Problem.Error ?? "UNKNOWN_SERVER_ERROR", failure.Message, hint);
    }
}
