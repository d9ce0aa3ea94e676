using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Benchmarks;

internal sealed class OurClient(string servers, string topic) : IClientUnderTest
{
    private KafkaProducer? producer;

    public void Begin(int? lingerMs)
    {
        Dispose();
        producer = new KafkaProducer(lingerMs is { } linger
            ? new ProducerOptions { BootstrapServers = servers, EnableBusyPolling = true, LingerMs = linger, BatchSizeBytes = ConfluentClient.BatchBytes }
            : new ProducerOptions { BootstrapServers = servers, EnableBusyPolling = true });
    }

    public Task ProduceAsync(byte[] value) => producer!.ProduceAsync(new ProducerRecord(topic, null, value));

    public async Task ProduceAllAsync(byte[] value, int count)
    {
        var delivered = 0;
        Action<DeliveryReport> onDelivery = report => Interlocked.Add(ref delivered, report.Error is null ? 1 : 0);
        for (var i = 0; i < count; i++)
        {
            await producer!.EnqueueAsync(new ProducerRecord(topic, null, value), onDelivery);
        }

        await producer!.FlushAsync();
        ConfluentClient.Expect(count, delivered);
    }

    public async Task ConsumeAllAsync(int count)
    {
        var partitions = await producer!.PartitionsOfAsync(topic);
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = servers, EnableBusyPolling = true, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign(partitions.Select(partition => new TopicPartition(topic, partition.Partition)));
        var bytes = 0L;
        for (var i = 0; i < count; i++)
        {
            bytes += (await consumer.ConsumeAsync()).Value!.Value.Length;
        }

        ConfluentClient.Expect(count * 100L, bytes);
    }

    public void Dispose() => producer?.DisposeAsync().AsTask().Wait();
}
