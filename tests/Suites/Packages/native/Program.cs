// Compiled ahead of time by tests/Suites/Packages/run, against a broker of its own: administration, a transaction in each codec, and a group that reads it.
using ActorBroker.Client;
using ActorBroker.Records;

const int count = 1000;
Dictionary<string, string> settings = new() { ["bootstrap.servers"] = args[0], ["group.id"] = "native", ["auto.offset.reset"] = "earliest", ["isolation.level"] = "read_committed" };
CompressionCodec[] codecs = [CompressionCodec.None, CompressionCodec.Gzip, CompressionCodec.Snappy, CompressionCodec.Lz4, CompressionCodec.Zstd];

await using var admin = new KafkaAdmin(ClientOptions.FromProperties(settings));
(await admin.CreateTopicsAsync([new NewTopic("native", 3, 1)]))[0].ThrowIfFailed();

foreach (var codec in codecs)
{
    await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = args[0], Compression = codec, TransactionalId = $"native-{codec}" });
    await producer.InitTransactionsAsync();
    producer.BeginTransaction();
    for (var i = 0; i < count; i++)
    {
        await producer.EnqueueAsync(new ProducerRecord("native", $"key {i}", $"value {i} in {codec}"));
    }

    await producer.CommitTransactionAsync();
}

await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(settings));
await consumer.SubscribeAsync("native");
var values = new HashSet<string?>();
while (values.Count < count * codecs.Length)
{
    values.Add((await consumer.ConsumeAsync()).ValueText);
}

await consumer.CommitAsync();
var group = (await admin.DescribeGroupsAsync(["native"]))[0];
Console.WriteLine($"{values.Count} records read by {group.Members.Count} member of a group that is {group.State}");

await NativeStreams.RunAsync(admin, settings, values.Count);
