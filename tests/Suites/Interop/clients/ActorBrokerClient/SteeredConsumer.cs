using ActorBroker.Client;

/// <summary>The consumer of ../steering/SteeredConsumer.java, with this project's client.</summary>
internal static class SteeredConsumer
{
    public static async Task RunAsync(string topic, string[] settings)
    {
        var properties = (Environment.GetEnvironmentVariable("INTEROP_PROPERTIES") is { } path ? File.ReadAllLines(path) : [])
            .Concat(settings).Select(static line => line.Split('=', 2)).Where(static parts => parts.Length == 2)
            .Select(static parts => KeyValuePair.Create(parts[0], parts[1]));
        await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(properties));
        await consumer.SubscribeAsync(topic);
        await foreach (var record in consumer.ConsumeAllAsync())
        {
            if (record.ValueText == "poison")
            {
                consumer.Seek(record.Partition, record.Offset);
                await Task.Delay(100);
            }
            else
            {
                Console.WriteLine($"{record.Partition.Partition} {record.Offset}");
            }
        }
    }
}
