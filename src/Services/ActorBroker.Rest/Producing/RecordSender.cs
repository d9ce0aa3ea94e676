using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Producing;

/// <summary>Produces the records of one request as its caller, with acks=all.</summary>
internal static class RecordSender
{
    /// <summary>Returns one report per record, in order.</summary>
    public static async ValueTask<DeliveryReport[]> SendAsync(
        ServiceRequest request, CallerClients clients, TopicDescription topic, List<ProducerRecord> records)
    {
        if (IdempotentWrite.KeyOf(request) is { } key)
        {
            return await new IdempotentWrite(request, clients, topic, key, records).SendAsync().ConfigureAwait(false);
        }

        return records.Count switch
        {
            0 => [],
            1 => [await SendOneAsync(clients.Producer, records[0]).ConfigureAwait(false)],
            _ => await SendManyAsync(clients, records, request.Cancellation).ConfigureAwait(false),
        };
    }

    /// <summary>Sends a record immediately, or with other requests' records when the batch in flight completes.</summary>
    public static async ValueTask<DeliveryReport> SendOneAsync(KafkaProducer producer, ProducerRecord record)
    {
        try
        {
            return new DeliveryReport(await producer.ProduceAsync(record).ConfigureAwait(false), null);
        }
        catch (KafkaException error)
        {
            return new DeliveryReport(null, error);
        }
    }

    private static async Task<DeliveryReport[]> SendManyAsync(
        CallerClients clients, List<ProducerRecord> records, CancellationToken cancellation)
    {
        var (producer, reports) = (clients.Producer, new RequestReports(records.Count));
        var now = clients.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var gate = await clients.EnterEnqueueGateAsync(records[0].Topic, cancellation).ConfigureAwait(false);
        var next = 0;
        try
        {
            for (; next < records.Count; next++)
            {
                var record = records[next] with { TimestampMs = records[next].TimestampMs ?? now };
                await producer.EnqueueAsync(record, reports.CallbackOf(next), cancellation).ConfigureAwait(false);
            }
        }
        catch (KafkaException error)
        {
            // Each remaining record would wait for the same timeout again.
            for (; next < records.Count; next++)
            {
                reports.CallbackOf(next)(new DeliveryReport(null, error));
            }
        }
        finally
        {
            gate.Release();
        }

        _ = producer.FlushAsync(CancellationToken.None); // Ends the linger. Awaiting it would also wait for other requests' records.
        return await reports.Completion.ConfigureAwait(false);
    }
}
