// Streamiz (NuGet), a library after the model of Kafka Streams, with exactly once: it counts words, with its counts in a topic, is killed in the middle of a transaction, and goes on.
using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Checks;

var prefix = Environment.GetEnvironmentVariable("INTEROP_RUN") + "-words-";
var replication = short.Parse(Environment.GetEnvironmentVariable("INTEROP_REPLICATION")!);
var count = int.Parse(Environment.GetEnvironmentVariable("INTEROP_RECORDS")!);
var (input, output) = (prefix + "input", prefix + "output");
const int Partitions = 2;
const int WordsInLine = 3;
string[] words = ["one", "two", "three", "four", "five"];

if (args.Length > 0)
{
    await WordCounter.RunAsync(prefix + "counter", input, output, replication, args[0]);
    return;
}

await RunAsync("words counted once though killed", CountOnceAsync);

async Task CountOnceAsync()
{
    using (var admin = new AdminClientBuilder(new AdminClientConfig(Connect())).Build())
    {
        await admin.CreateTopicsAsync(new[] { input, output }.Select(topic => new TopicSpecification { Name = topic, NumPartitions = Partitions, ReplicationFactor = replication }));
    }

    var state = Directory.CreateTempSubdirectory("interop-words.").FullName;
    var counter = Start();
    try
    {
        var writing = WriteAsync();
        using var reader = new ConsumerBuilder<string, string>(new ConsumerConfig(Connect()) { GroupId = output, IsolationLevel = IsolationLevel.ReadCommitted }).Build();
        reader.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartitionOffset(output, p, Offset.Beginning)));
        var counts = words.ToDictionary(word => word, _ => new List<long>());
        Read(reader, counts, count * WordsInLine / 4);
        counter.Kill();
        await counter.WaitForExitAsync();
        counter = Start();
        await writing;
        Read(reader, counts, count * WordsInLine);
        reader.Close();
        foreach (var (word, seen) in counts)
        {
            var expected = Enumerable.Range(0, count * WordsInLine).Count(i => WordAt(i) == word);
            if (!seen.SequenceEqual(Enumerable.Range(1, expected).Select(i => (long)i)))
            {
                throw new InvalidOperationException($"counts of '{word}' are not 1 to {expected}, each once: {string.Join(' ', seen.Take(50))}…");
            }
        }
    }
    finally
    {
        counter.Kill();
        await counter.WaitForExitAsync();
        Directory.Delete(state, true);
    }

    Process Start() => Process.Start(Environment.ProcessPath!, [typeof(WordCounter).Assembly.Location, state]);
}

string WordAt(int i) => words[i * 7 % 11 % words.Length];

// In steps, so that the counter is at work when it is killed.
async Task WriteAsync()
{
    using var producer = new ProducerBuilder<string, string>(new ProducerConfig(Connect()) { EnableIdempotence = true }).Build();
    for (var i = 0; i < count; i++)
    {
        producer.Produce(new TopicPartition(input, i % Partitions), new Message<string, string> { Key = Key(i), Value = string.Join(' ', Enumerable.Range(i * WordsInLine, WordsInLine).Select(WordAt)) });
        if (i % (count / 20) == 0)
        {
            await Task.Delay(200);
        }
    }
    producer.Flush(TimeSpan.FromSeconds(60));
}

static void Read(IConsumer<string, string> reader, Dictionary<string, List<long>> counts, int until)
{
    var clock = Stopwatch.StartNew();
    while (counts.Values.Sum(seen => seen.Count) < until)
    {
        if (clock.Elapsed > TimeSpan.FromMinutes(2))
        {
            throw new InvalidOperationException($"{counts.Values.Sum(seen => seen.Count)} of {until} counts within two minutes");
        }

        if (reader.Consume(500) is { } record)
        {
            counts[record.Message.Key].Add(long.Parse(record.Message.Value));
        }
    }
}
