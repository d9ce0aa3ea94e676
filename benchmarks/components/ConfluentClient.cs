using Confluent.Kafka;

namespace ActorBroker.Benchmarks;

internal sealed class ConfluentClient(string servers, string topic) : IClientUnderTest
{
    /// <summary>Of both clients, where the defaults are not what is measured.</summary>
    public const int BatchBytes = 131_072;

    private IProducer<Null, byte[]>? producer;

    public void Begin(int? lingerMs)
    {
        Dispose();
        var config = new ProducerConfig { BootstrapServers = servers, EnableIdempotence = true };
        if (lingerMs is { } linger)
        {
            config.LingerMs = linger;
            config.BatchSize = BatchBytes;
        }

        producer = new ProducerBuilder<Null, byte[]>(config).Build();
    }

    public Task ProduceAsync(byte[] value) => producer!.ProduceAsync(topic, new Message<Null, byte[]> { Value = value });

    public Task ProduceAllAsync(byte[] value, int count)
    {
        var delivered = 0;
        Action<DeliveryReport<Null, byte[]>> onDelivery = report => Interlocked.Add(ref delivered, report.Error.IsError ? 0 : 1);
        for (var i = 0; i < count; i++)
        {
            while (!TryProduce(value, onDelivery))
            {
                // Its queue is full, which it says by an exception.
                Thread.Sleep(1);
            }
        }

        producer!.Flush();
        Expect(count, delivered);
        return Task.CompletedTask;
    }

    public Task ConsumeAllAsync(int count)
    {
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(new ConsumerConfig { BootstrapServers = servers, GroupId = "none", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Earliest, FetchQueueBackoffMs = 0 }).Build();
        using var admin = new DependentAdminClientBuilder(producer!.Handle).Build();
        consumer.Assign(admin.GetMetadata(topic, TimeSpan.FromSeconds(10)).Topics[0].Partitions.Select(partition => new TopicPartitionOffset(topic, partition.PartitionId, Offset.Beginning)));
        var bytes = 0L;
        for (var i = 0; i < count; i++)
        {
            bytes += consumer.Consume().Message.Value.Length;
        }

        Expect(count * 100L, bytes);
        return Task.CompletedTask;
    }

    public void Dispose() => producer?.Dispose();

    public static void Expect(long wanted, long found)
    {
        if (wanted != found)
        {
            throw new InvalidOperationException($"{found} instead of {wanted}");
        }
    }

    private bool TryProduce(byte[] value, Action<DeliveryReport<Null, byte[]>> onDelivery)
    {
        try
        {
            producer!.Produce(topic, new Message<Null, byte[]> { Value = value }, onDelivery);
            return true;
        }
        catch (ProduceException<Null, byte[]> problem) when (problem.Error.Code == ErrorCode.Local_QueueFull)
        {
            return false;
        }
    }
}
