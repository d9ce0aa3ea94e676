using System.CommandLine;
using System.Diagnostics;
using System.Text;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Performance;

/// <summary><c>perf-produce</c>, with the options and the output of kafka-producer-perf-test.</summary>
internal sealed class PerfProduceCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--producer.config"], "--producer-props");
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print only the result, as JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<long?> records = CommonOptions.LongNumber("--num-records", "n", "The number of records to produce.");
    private readonly Option<int?> size = CommonOptions.Number(
        "--record-size", "The size of each record, in bytes. Records contain random letters.").AsSize();
    private readonly Option<string?> payloads = CommonOptions.Text(
        "--payload-file", "file", "A file of payloads to choose from at random, instead of --record-size.");
    private readonly Option<string?> delimiter = CommonOptions.Text(
        "--payload-delimiter", "text", "The delimiter between payloads in --payload-file. Default: \\n.");
    private readonly Option<bool> monotonic = CommonOptions.Flag(
        "--payload-monotonic", "Use increasing numbers as payloads, instead of --record-size.");
    private readonly Option<string?> keyDistribution = CommonOptions.Word(
        "--key-distribution", "The record keys: none, numbers in rotation, or random numbers. Default: none.", "none", "range", "random");
    private readonly Option<int?> keyRange = CommonOptions.Number(
        "--record-key-range", "The number of distinct keys, for --key-distribution range or random.");
    private readonly Option<long?> seed = CommonOptions.LongNumber(
        "--random-seed", "n", "The seed for random keys and payloads. Default: 0.");
    private readonly Option<double?> throughput = new("--throughput")
    {
        Description = "The maximum number of records per second. Default: -1 (unlimited).", HelpName = "n",
    };
    private readonly Option<long?> warmup = CommonOptions.LongNumber(
        "--warmup-records", "n", "The number of initial records to exclude from the results.");
    private readonly Option<int?> interval = CommonOptions.Number(
        "--reporting-interval", "The interval between reports, in milliseconds. Default: 5000.").AsDuration();
    private readonly Option<string?> transactionalId = CommonOptions.Text(
        "--transactional-id", "id", "Produce in transactions, with this transactional id.");
    private readonly Option<long?> transactionMs = CommonOptions.LongNumber(
        "--transaction-duration-ms", "ms", "The duration of each transaction. Default: 3000.").AsDuration();

    public static Command Build(CommandContext context)
    {
        var self = new PerfProduceCommand(context);
        var command = new Command("perf-produce", "Measure producer throughput and latency.")
        {
            self.topic, self.records, self.size, self.payloads, self.delimiter, self.monotonic, self.throughput, self.warmup, self.interval,
            self.transactionalId, self.transactionMs,
            self.keyDistribution, self.keyRange, self.seed, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var count = arguments.GetValue(records) ?? throw CommandException.Usage("--num-records is required.");
        var random = new Random((arguments.GetValue(seed) ?? 0).GetHashCode());
        var (key, payload) = (Key(arguments, random), Payload(arguments, random));
        var isTransactional = arguments.GetValue(transactionalId) is not null || arguments.GetValue(transactionMs) is not null;
        var settings = access.Settings(arguments).With("transactional.id", arguments.GetValue(transactionalId));
        settings.Otherwise("enable.busy.polling", true);
        await using var producer = new KafkaProducer((isTransactional ? settings.Otherwise("transactional.id", $"performance-producer-{Guid.NewGuid():N}") : settings).Producer());
        if (isTransactional)
        {
            await producer.InitTransactionsAsync(cancellation);
            producer.BeginTransaction();
        }

        var run = new ProduceRun(producer, name, key, payload, arguments.GetValue(warmup) ?? 0) { TransactionMs = isTransactional ? arguments.GetValue(transactionMs) ?? 3_000 : null };
        var reporting = arguments.GetValue(json) ? Task.CompletedTask : ReportAsync(run, arguments.GetValue(interval) ?? 5_000);
        await run.ProduceAsync(count, new Pace(arguments.GetValue(throughput) ?? -1), cancellation);
        run.Ended.SetResult();
        await reporting;
        if (arguments.GetValue(json))
        {
            context.Json(run.Latencies.Report());
        }
        else
        {
            context.Line(run.Latencies.Summary());
        }

        if (run.Failure is { } failure)
        {
            throw new CommandException($"{run.Failures} record(s) were not delivered: {failure.Message}");
        }

        return ExitCode.Ok;
    }

    private async Task ReportAsync(ProduceRun run, int everyMs)
    {
        while (await Task.WhenAny(run.Ended.Task, Task.Delay(everyMs)) != run.Ended.Task)
        {
            context.Line(run.Latencies.TakeWindow());
            await context.Out.FlushAsync();
        }
    }

    /// <summary>Returns the function that generates the key for a record number.</summary>
    private Func<long, ReadOnlyMemory<byte>?> Key(ParseResult arguments, Random random) =>
        (arguments.GetValue(keyDistribution)?.ToLowerInvariant() ?? "none", arguments.GetValue(keyRange)) switch
        {
            ("none", null) => static _ => null,
            ("none", _) => throw CommandException.Usage($"{keyRange.Name} requires {keyDistribution.Name} range or random."),
            ("range", > 0 and int count) => number => Encoding.ASCII.GetBytes($"{number % count}"),
            ("random", > 0 and int count) => _ => Encoding.ASCII.GetBytes($"{random.Next(count)}"),
            _ => throw CommandException.Usage($"{keyDistribution.Name} requires a {keyRange.Name} of at least 1."),
        };

    /// <summary>Makes the record of each number.</summary>
    private Func<long, byte[]> Payload(ParseResult arguments, Random random)
    {
        var (bytes, file, isNumber) = (arguments.GetValue(size), arguments.GetValue(payloads), arguments.GetValue(monotonic));
        if ((bytes is null ? 0 : 1) + (file is null ? 0 : 1) + (isNumber ? 1 : 0) != 1)
        {
            throw CommandException.Usage($"exactly one of {size.Name}, {payloads.Name}, {monotonic.Name} is required.");
        }

        if (isNumber)
        {
            return static number => Encoding.ASCII.GetBytes($"{number}");
        }

        if (file is not null)
        {
            var lines = PayloadFile.Read(file, (arguments.GetValue(delimiter) ?? "\\n").Replace("\\n", "\n"));
            return lines.Length > 0 ? _ => lines[random.Next(lines.Length)] : throw CommandException.Usage($"{file} has no records.");
        }

        return _ => RandomLetters((ulong)random.NextInt64(), bytes!.Value);
    }

    /// <summary>Uses Knuth's MMIX generator: one call to a seeded <see cref="Random"/> per byte would limit the throughput.</summary>
    private static byte[] RandomLetters(ulong state, int count)
    {
        var letters = new byte[count];
        foreach (ref var letter in letters.AsSpan())
        {
            state = unchecked((state * 6364136223846793005) + 1442695040888963407);
            letter = (byte)('A' + (((state >> 32) * 26) >> 32));
        }

        return letters;
    }

    /// <summary>One measurement.</summary>
    private sealed class ProduceRun(
        KafkaProducer producer, string topic, Func<long, ReadOnlyMemory<byte>?> key, Func<long, byte[]> payload, long warmup)
    {
        private int failures;

        public Latencies Latencies { get; private set; } = new();

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>How long a transaction is open; null without transactions.</summary>
        public long? TransactionMs { get; init; }

        public int Failures => failures;

        public Exception? Failure { get; private set; }

        public async Task ProduceAsync(long count, Pace pace, CancellationToken cancellation)
        {
            var begun = Environment.TickCount64;
            for (var number = 0L; number < count; number++)
            {
                if (number == warmup && number > 0)
                {
                    await producer.FlushAsync(cancellation);
                    Latencies = new Latencies();
                }

                await pace.WaitAsync(number, cancellation);
                var value = payload(number);
                var sent = Stopwatch.GetTimestamp();
                await producer.EnqueueAsync(new ProducerRecord(topic, key(number), value), report => Note(report, sent, value.Length), cancellation);
                if (Environment.TickCount64 - begun >= TransactionMs)
                {
                    await producer.CommitTransactionAsync(cancellation);
                    producer.BeginTransaction();
                    begun = Environment.TickCount64;
                }
            }

            await (TransactionMs is null ? producer.FlushAsync(cancellation) : producer.CommitTransactionAsync(cancellation));
        }

        private void Note(DeliveryReport report, long sent, int bytes)
        {
            if (report.Error is { } error)
            {
                Failure = error;
                Interlocked.Increment(ref failures);
            }
            else
            {
                Latencies.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds, bytes);
            }
        }
    }
}
