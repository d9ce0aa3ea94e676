using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Performance;

/// <summary><c>verify-producer</c>, with the options and the output of kafka-verifiable-producer: numbers as records, and what became of each.</summary>
internal sealed class VerifyProducerCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--producer.config"]);
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber(
        "--max-messages", "n", "Exit after this many records. Default: -1 (unlimited).");
    private readonly Option<double?> throughput = new("--throughput")
    {
        Description = "The maximum number of records per second. Default: -1 (unlimited).", HelpName = "n",
    };
    private readonly Option<string?> acks = CommonOptions.Text(
        "--acks", "acks", "The acknowledgements required for each record: -1 (all in-sync replicas), 1 or 0.");
    private readonly Option<long?> createTime = CommonOptions.LongNumber(
        "--message-create-time",
        "ms",
        "The timestamp of the first record, in Unix milliseconds. Later records add the elapsed time. Default: the current time.");
    private readonly Option<int?> valuePrefix = CommonOptions.Number("--value-prefix", "Prefix each value with this number and a dot.");
    private readonly Option<int?> repeatingKeys = CommonOptions.Number(
        "--repeating-keys", "Cycle through record keys from 0 up to, but not including, this number.");

    public static Command Build(CommandContext context)
    {
        var self = new VerifyProducerCommand(context);
        var command = new Command("verify-producer", "Produce increasing numbers, and print each delivery result as a JSON line.")
        {
            self.topic, self.maxMessages, self.throughput, self.acks, self.createTime, self.valuePrefix, self.repeatingKeys, self.access,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var limit = arguments.GetValue(maxMessages) is { } given and >= 0 ? given : long.MaxValue;
        var perSecond = arguments.GetValue(throughput) ?? -1;
        var lines = new EventLines(context);
        var (sent, acked, started) = (0L, 0L, Environment.TickCount64);
        await using var producer = new KafkaProducer(access.Settings(arguments).With("acks", arguments.GetValue(acks)).Producer());
        lines.Write("startup_complete");
        try
        {
            var pace = new Pace(perSecond);
            for (; sent < limit; sent++)
            {
                await pace.WaitAsync(sent, cancellation);
                var key = arguments.GetValue(repeatingKeys) is { } keys and > 0 ? $"{sent % keys}" : null;
                var value = arguments.GetValue(valuePrefix) is { } prefix ? $"{prefix}.{sent}" : $"{sent}";
                var time = arguments.GetValue(createTime) is { } first and >= 0 ? first + Environment.TickCount64 - started : (long?)null;
                await producer.EnqueueAsync(new ProducerRecord(name, key, value) { TimestampMs = time }, report => Tell(report, key, value), cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // To be asked to stop is how it ends without --max-messages.
        }

        await producer.FlushAsync(CancellationToken.None);
        lines.Write("shutdown_complete");
        var seconds = Math.Max(0.001, (Environment.TickCount64 - started) / 1000.0);
        lines.Write("tool_data", ("sent", sent), ("acked", acked), ("target_throughput", perSecond), ("avg_throughput", acked / seconds));
        return acked == sent ? ExitCode.Ok : ExitCode.Failed;

        void Tell(DeliveryReport report, string? key, string value)
        {
            if (report.Metadata is { } stored)
            {
                Interlocked.Increment(ref acked);
                lines.Write("producer_send_success", ("key", key), ("value", value), ("topic", name), ("partition", stored.Partition.Partition), ("offset", stored.Offset));
            }
            else
            {
                var kind = report.Error is KafkaException known ? known.Error.ToString() : report.Error?.GetType().Name;
                lines.Write("producer_send_error", ("key", key), ("value", value), ("topic", name), ("exception", kind), ("message", report.Error?.Message));
            }
        }
    }
}
