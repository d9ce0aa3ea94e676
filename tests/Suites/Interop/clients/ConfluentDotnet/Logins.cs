using System.Text.Json;
using Confluent.Kafka;

/// <summary>Logs in in each way that ../logins.py names in a line of the input.</summary>
internal static class Logins
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(45);

    public static async Task RunAsync()
    {
        while (Console.ReadLine() is { } line)
        {
            using var way = JsonDocument.Parse(line);
            await Checks.RunAsync(Text(way.RootElement, "check"), () => CheckAsync(way.RootElement));
        }
    }

    private static async Task CheckAsync(JsonElement way)
    {
        var place = new TopicPartition(Text(way, "topic"), way.GetProperty("partition").GetInt32());
        string[] values = [.. way.GetProperty("values").EnumerateArray().Select(value => value.GetString()!)];
        using (var producer = new ProducerBuilder<Null, string>(new ProducerConfig(Settings(way)) { EnableIdempotence = true }).Build())
        {
            await Task.WhenAll(values.Select(value => producer.ProduceAsync(place, new Message<Null, string> { Value = value }))).WaitAsync(Deadline);
        }

        using (var reader = new ConsumerBuilder<Ignore, string>(new ConsumerConfig(Settings(way)) { GroupId = Text(way, "check"), EnableAutoCommit = false }).Build())
        {
            reader.Assign(new TopicPartitionOffset(place, Offset.Beginning));
            var read = values.Select(_ => reader.Consume(Deadline)?.Message.Value ?? "nothing").ToList();
            reader.Close();
            if (!read.SequenceEqual(values))
            {
                throw new InvalidOperationException("read " + string.Join(", ", read));
            }
        }

        if (way.TryGetProperty("wrong", out var wrong))
        {
            var refused = new TaskCompletionSource<Error>(TaskCreationOptions.RunContinuationsAsynchronously);
            using var admin = new AdminClientBuilder(new AdminClientConfig(Settings(wrong))).SetLogHandler((_, _) => { }).SetErrorHandler((_, error) => Note(error)).Build();
            await refused.Task.WaitAsync(Deadline);

            void Note(Error error)
            {
                if (error.Code is ErrorCode.Local_Authentication || (wrong.TryGetProperty("hears", out _) && error.Code is ErrorCode.Local_Transport or ErrorCode.Local_Ssl or ErrorCode.Local_AllBrokersDown))
                {
                    refused.TrySetResult(error);
                }
            }
        }
    }

    private static Dictionary<string, string> Settings(JsonElement way) => way.GetProperty("librdkafka").Deserialize<Dictionary<string, string>>()!;

    private static string Text(JsonElement way, string name) => way.GetProperty(name).GetString()!;
}
