using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Performance;

/// <summary><c>perf-consume</c>, with the options and the output of kafka-consumer-perf-test.</summary>
internal sealed class PerfConsumeCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--consumer.config"]);
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print the result as JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> include = CommonOptions.Text(
        "--include", "regex", "A regular expression that selects the topics, instead of --topic.");
    private readonly Option<long?> records = new("--num-records", "--messages")
    {
        Description = "The number of records to consume.", HelpName = "n",
    };
    private readonly Option<string?> group = CommonOptions.Text("--group", "group", "The consumer group. Default: a new group.");
    private readonly Option<bool> fromLatest = CommonOptions.Flag(
        "--from-latest", "Start at the latest offset instead of the earliest if the group has no committed offset.");
    private readonly Option<int?> fetchSize = CommonOptions.Number(
        "--fetch-size", "The maximum bytes to fetch per partition in one request. Default: 1048576.").AsSize();
    private readonly Option<long?> timeout = CommonOptions.LongNumber(
        "--timeout", "ms", "Exit if no record arrives within this time. Default: 10000.").AsDuration();
    private readonly Option<int?> interval = CommonOptions.Number(
        "--reporting-interval", "With --show-detailed-stats: the interval between reports, in milliseconds. Default: 5000.").AsDuration();
    private readonly Option<bool> detailed = CommonOptions.Flag(
        "--show-detailed-stats", "Print statistics for each reporting interval instead of a final summary.");
    private readonly Option<bool> hideHeader = CommonOptions.Flag("--hide-header", "Omit the header line.");
    private readonly Option<int?> threads = CommonOptions.Number("--threads", "Has no effect, as in Kafka 3. Prints a warning.");
    private readonly Option<int?> fetchThreads = CommonOptions.Number("--num-fetch-threads", "Like --threads, has no effect.");

    public static Command Build(CommandContext context)
    {
        var self = new PerfConsumeCommand(context);
        var command = new Command("perf-consume", "Measure consumer throughput.")
        {
            self.topic, self.include, self.records, self.group, self.fromLatest, self.fetchSize, self.timeout, self.interval,
            self.detailed, self.hideHeader, self.threads, self.fetchThreads, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(topic) is null == arguments.GetValue(include) is null)
        {
            throw CommandException.Usage("exactly one of --topic and --include is required.");
        }

        foreach (var ignored in new[] { threads, fetchThreads }.Where(option => arguments.GetValue(option) is not null))
        {
            context.Warn($"{ignored.Name} has no effect. To measure several consumers, run the command several times with one --group.");
        }

        var wanted = arguments.GetValue(records) ?? throw CommandException.Usage("--num-records is required.");
        var options = access.Settings(arguments)
            .With("group.id", arguments.GetValue(group)).Otherwise("group.id", $"perf-consumer-{Random.Shared.Next(100_000)}")
            .With("max.partition.fetch.bytes", arguments.GetValue(fetchSize))
            .Otherwise("auto.offset.reset", arguments.GetValue(fromLatest) ? "latest" : "earliest").Otherwise("check.crcs", "false")
            .Otherwise("enable.busy.polling", true).Consumer();
        var isDetailed = arguments.GetValue(detailed);
        if (!arguments.GetValue(hideHeader) && !arguments.GetValue(json))
        {
            context.Line($"{(isDetailed ? "time, threadId" : "start.time, end.time")}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec");
        }

        var joining = new GroupEntry();
        await using var consumer = new KafkaConsumer(options);
        await consumer.SubscribeAsync(arguments.GetValue(topic) is { } one ? [one] : await MatchingAsync(arguments, cancellation), joining, cancellation);
        var total = new ReadSoFar(joining.StartedAt);
        var window = total;
        var patience = TimeSpan.FromMilliseconds(arguments.GetValue(timeout) ?? 10_000);
        while (total.Records < wanted && await consumer.ConsumeAsync(patience, cancellation) is { } record)
        {
            var bytes = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
            total = total.With(bytes);
            window = window.With(bytes);
            if (isDetailed && Environment.TickCount64 - window.Since >= (arguments.GetValue(interval) ?? 5_000))
            {
                context.Line($"{Time(DateTimeOffset.Now)}, 0, {Columns(total, window, 0)}");
                await context.Out.FlushAsync(cancellation);
                window = new ReadSoFar(Environment.TickCount64);
            }
        }

        consumer.FinishRecord();
        Show(total, joining, arguments.GetValue(json), isDetailed);
        return total.Records >= wanted ? ExitCode.Ok : throw new CommandException($"received only {total.Records} of {wanted} records.");
    }

    private async Task<string[]> MatchingAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var expression = new Regex($"^(?:{arguments.GetValue(include)})$", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
        await using var admin = access.Admin(arguments);
        return [.. (await admin.ListTopicsAsync(cancellation: cancellation)).Select(static found => found.Name).Where(name => expression.IsMatch(name))];
    }

    private void Show(ReadSoFar total, GroupEntry joining, bool asJson, bool isDetailed)
    {
        var elapsedMs = Math.Max(1, Environment.TickCount64 - total.Since);
        if (asJson)
        {
            context.Json(new { total.Records, total.Bytes, ElapsedMs = elapsedMs, JoiningMs = joining.TookMs, RecordsPerSecond = total.Records * 1000.0 / elapsedMs, BytesPerSecond = total.Bytes * 1000.0 / elapsedMs });
        }
        else if (!isDetailed)
        {
            var end = DateTimeOffset.Now;
            context.Line($"{Time(end.AddMilliseconds(-elapsedMs))}, {Time(end)}, {Columns(total, total, joining.TookMs)}");
        }
    }

    /// <param name="window">Of which the rates are.</param>
    private static string Columns(ReadSoFar total, ReadSoFar window, long joiningMs)
    {
        var elapsedMs = Math.Max(1, Environment.TickCount64 - window.Since);
        var fetchMs = Math.Max(1, elapsedMs - joiningMs);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Megabytes(total):F4}, {Megabytes(window) * 1000 / elapsedMs:F4}, {total.Records}, {window.Records * 1000.0 / elapsedMs:F4}, {joiningMs}, {fetchMs}, {Megabytes(window) * 1000 / fetchMs:F4}, {window.Records * 1000.0 / fetchMs:F4}");
    }

    private static double Megabytes(ReadSoFar count) => count.Bytes / (1024.0 * 1024);

    private static string Time(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss:fff", CultureInfo.InvariantCulture);

    /// <summary>What was read since a time.</summary>
    private readonly record struct ReadSoFar(long Since, long Records = 0, long Bytes = 0)
    {
        public ReadSoFar With(int bytes) => this with { Records = Records + 1, Bytes = Bytes + bytes };
    }

    /// <summary>Notes how long it took until the group gave partitions.</summary>
    private sealed class GroupEntry : IRebalanceListener
    {
        private long assignedAt;

        public long StartedAt { get; } = Environment.TickCount64;

        public long TookMs => Volatile.Read(ref assignedAt) is > 0 and var at ? at - StartedAt : 0;

        public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
        {
            Interlocked.CompareExchange(ref assignedAt, Environment.TickCount64, 0);
            return Task.CompletedTask;
        }

        public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;

        public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;
    }
}
