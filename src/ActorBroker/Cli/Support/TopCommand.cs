using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Balancing;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;

namespace ActorBroker.Cli.Support;

/// <summary><c>top</c>: the heaviest producers, consumers, topics and keys of a cluster, and what fills its disks.</summary>
internal sealed class TopCommand(CommandContext context)
{
    private const string ClearScreen = "\e[H\e[2J";
    private const int MaxCellLength = 48;

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(3);

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<int?> limit = CommonOptions.Number(
        "--limit", "The rows of each ranking. Default: 5 while refreshing, else 10.");
    private readonly Option<bool> once = CommonOptions.Flag("--once", "Print one snapshot, as with --json or without a terminal.");

    public static Command Build(CommandContext context)
    {
        var self = new TopCommand(context);
        var command = new Command("top", "Rank producers, consumers, topics and hot keys, and show what fills the disks.")
        {
            self.limit, self.once, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var isLive = context.IsTerminal && !arguments.GetValue(once) && !arguments.GetValue(json);
        var rows = arguments.GetValue(limit) ?? (isLive ? 5 : 10);
        if (rows < 1)
        {
            throw CommandException.Usage("--limit must be at least 1.");
        }

        // The brokers are queried concurrently, so that an unresponsive one does not delay the others.
        await using var admin = new KafkaAdmin(access.Settings(arguments).Admin());
        var reader = new UsageReader(admin, rows);
        var usage = await reader.ReadAsync(cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(usage);
        }
        else if (isLive)
        {
            await RefreshAsync(reader, usage, cancellation);
        }
        else
        {
            Print(usage);
        }

        return ExitCode.Ok;
    }

    private async Task RefreshAsync(UsageReader reader, ClusterUsage usage, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                context.Out.Write(ClearScreen);
                Print(usage);
                await context.Out.FlushAsync(cancellation);
                await Task.Delay(RefreshInterval, cancellation);
                usage = await reader.ReadAsync(cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is how the command ends.
        }
    }

    private void Print(ClusterUsage usage)
    {
        Section(
            ["PRODUCER", "PRINCIPAL", "ADDRESS", "#BYTES/S", "#RECORDS/S", "TOPICS"], "No recent producer is visible to you.",
            usage.Producers.Select(static one => (string[])
                [one.ClientId, one.Principal, one.Address, Size(one.ByteRate), Rate(one.RecordRate ?? 0), string.Join(',', one.Topics)]));
        Section(
            ["CONSUMER", "PRINCIPAL", "ADDRESS", "#BYTES/S", "TOPICS"], "No recent consumer is visible to you.",
            usage.Consumers.Select(static one => (string[])
                [one.ClientId, one.Principal, one.Address, Size(one.ByteRate), string.Join(',', one.Topics)]));
        Section(
            ["TOPIC", "#IN/S", "#OUT/S", "#RECORDS/S"], "No topic has traffic.",
            usage.Topics.Select(static one => (string[])[one.Topic, Size(one.BytesIn), Size(one.BytesOut), Rate(one.RecordsIn)]));
        Section(
            ["HOT-KEY", "TOPIC", "#PARTITION", "#OF-PARTITION", "#RECORDS/S"], "No key is frequent in the topics that you may read.",
            usage.Keys.Select(static one => (string[])[one.Key, one.Topic, $"{one.Partition}", Percent(one.Share), Rate(one.RecordRate)]));
        Section(
            ["STORED-TOPIC", "#ON-DISK", "#OF-ALL", "#REPLICAS"], "No topic has records.",
            usage.Storage.Select(static one => (string[])[one.Topic, Size(one.SizeBytes), Percent(one.Share), $"{one.Replicas}"]));
        Section(
            ["#BROKER", "DIRECTORY", "#LOGS", "#FREE", "#VOLUME", "LARGEST-TOPIC"], "No log directory is visible.",
            usage.Disks.Select(static one => (string[])
                [$"{one.Broker}", one.Path, Size(one.LogBytes), Size(one.FreeBytes), Size(one.TotalBytes), one.LargestTopic ?? "-"]));
        foreach (var omission in usage.Omissions)
        {
            context.Error.WriteLine($"Warning: {omission}");
        }
    }

    private void Section(string[] headings, string whenEmpty, IEnumerable<string[]> rows)
    {
        var cells = rows.Select(static row => Array.ConvertAll(row, Cell)).ToList();
        if (cells.Count == 0)
        {
            context.Line(whenEmpty);
        }
        else
        {
            context.Table(headings, cells);
        }

        context.Line();
    }

    /// <summary>Clients choose their ids, so control characters must not reach the terminal.</summary>
    private static string Cell(string text) => text.Length == 0 ? "-"
        : string.Concat(text.Take(MaxCellLength).Select(static one => char.IsControl(one) ? '?' : one))
            + (text.Length > MaxCellLength ? "…" : "");

    private static string Size(double? bytes) => bytes is { } known ? BalancePrinter.Size((long)known) : "-";

    private static string Rate(double perSecond) => perSecond.ToString(perSecond < 10 ? "0.#" : "N0", CultureInfo.InvariantCulture);

    private static string Percent(double share) => string.Create(CultureInfo.InvariantCulture, $"{share * 100:0}%");
}
