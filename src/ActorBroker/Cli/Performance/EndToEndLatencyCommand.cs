using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Performance;

/// <summary><c>e2e-latency</c>, with the options and the output of kafka-e2e-latency: one record after the other, each produced and then read.</summary>
internal sealed class EndToEndLatencyCommand(CommandContext context)
{
    private const int ReportEvery = 1_000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly ClusterAccess access = ClusterAccess.ForRecords([]);
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print only the result, as JSON.");
    private readonly Option<string?> topic = CommonOptions.Text(
        "--topic", "topic", "The topic. It is created with one partition if it does not exist.");
    private readonly Option<long?> records = CommonOptions.LongNumber("--num-records", "n", "The number of records to produce.");
    private readonly Option<string?> acks = CommonOptions.Word(
        "--producer-acks", "The acknowledgements required for each record. Default: all.", "1", "all");
    private readonly Option<int?> size = CommonOptions.Number("--record-size", "The size of each record, in bytes.").AsSize();

    public static Command Build(CommandContext context)
    {
        var self = new EndToEndLatencyCommand(context);
        var command = new Command("e2e-latency", "Measure end-to-end latency from producer to consumer.")
        {
            self.topic, self.records, self.acks, self.size, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var count = arguments.GetValue(records) ?? throw CommandException.Usage("--num-records is required.");
        var value = new byte[arguments.GetValue(size) ?? throw CommandException.Usage("--record-size is required.")];
        var ends = await EndsAsync(arguments, name, cancellation);
        await using var producer = new KafkaProducer(access.Settings(arguments).With("acks", arguments.GetValue(acks)).With("linger.ms", 0)
            .Otherwise("enable.busy.polling", true).Producer());
        await using var consumer = new KafkaConsumer(access.Settings(arguments).Otherwise("enable.busy.polling", true).Consumer());
        consumer.Assign(ends);
        var latencies = new Latencies();
        var sumMs = 0.0;
        for (var number = 0L; number < count; number++)
        {
            Random.Shared.NextBytes(value);
            var sent = Stopwatch.GetTimestamp();
            await producer.ProduceAsync(new ProducerRecord(name, null, value), cancellation);
            var read = await consumer.ConsumeAsync(Patience, cancellation)
                ?? throw new CommandException($"record {number} was produced but not received within {Patience.TotalSeconds} s.");
            var ms = Stopwatch.GetElapsedTime(sent).TotalMilliseconds;
            if (read.Value is not { } got || !got.Span.SequenceEqual(value))
            {
                throw new CommandException($"the received record differs from the produced record: another producer is writing to {name}.");
            }

            sumMs += ms;
            latencies.Add(ms, value.Length);
            if (number % ReportEvery == 0 && !arguments.GetValue(json))
            {
                context.Line(string.Create(CultureInfo.InvariantCulture, $"{number}\t{ms}"));
            }
        }

        if (arguments.GetValue(json))
        {
            context.Json(latencies.Report());
            return ExitCode.Ok;
        }

        context.Line(string.Create(CultureInfo.InvariantCulture, $"Avg latency: {sumMs / Math.Max(1, count):F4} ms"));
        context.Line($"Percentiles: 50th = {latencies.Percentile(0.5)}, 99th = {latencies.Percentile(0.99)}, 99.9th = {latencies.Percentile(0.999)}");
        return ExitCode.Ok;
    }

    /// <summary>Where the topic ends now.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndsAsync(ParseResult arguments, string name, CancellationToken cancellation)
    {
        await using var admin = access.Admin(arguments);
        var made = (await admin.CreateTopicsAsync([new NewTopic(name, 1, -1)], cancellation: cancellation)).Single();
        if (made.Error != ErrorCode.TopicAlreadyExists)
        {
            made.ThrowIfFailed();
        }

        var described = (await admin.DescribeTopicsAsync([name], cancellation)).Single();
        var partitions = described.Partitions.Count > 0 ? described.Partitions.Select(static one => one.Partition) : [0];
        return (await admin.ListOffsetsAsync(partitions.ToDictionary(partition => new TopicPartition(name, partition), static _ => OffsetSpec.Latest), cancellation: cancellation))
            .ToDictionary(static one => one.Partition, static one => Math.Max(0, one.Offset));
    }
}
