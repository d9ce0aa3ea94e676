using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Cli.Security;

/// <summary><c>audit</c>: searches the audit log.</summary>
internal sealed class AuditCommand(CommandContext context)
{
    private const int DefaultLimit = 1_000;
    private const int MaxLimit = 1_000_000;

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> search = CommonOptions.Text("--search", "words", "Only entries that contain all of these words.");
    private readonly Option<string?> since = CommonOptions.Text(
        "--since", "time",
        "Only entries from this time on: yesterday, today, an age such as 2h, or a time such as 2030-01-31T12:00 (UTC).");
    private readonly Option<string?> until = CommonOptions.Text("--until", "time", "Only entries before this time.");
    private readonly Option<bool> rejected = CommonOptions.Flag("--rejected", "Only denied requests and failed changes.");
    private readonly Option<int?> limit = CommonOptions.Number("--limit", $"Show at most the newest n entries. Default: {DefaultLimit}.");
    private readonly Option<string?> topic = CommonOptions.Text(
        "--topic", "topic", "The audit topic. Default: the one that the cluster uses.");

    public static Command Build(CommandContext context)
    {
        var self = new AuditCommand(context);
        var command = new Command("audit", "Show who changed what, and which requests were denied.")
        {
            self.search, self.since, self.until, self.rejected, self.limit, self.topic, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    /// <summary>Any client chooses the names in an entry, so they must not control the terminal.</summary>
    private static string Cell(string text) => text is "" ? "-" : string.Concat(text.Select(static c => char.IsControl(c) ? '?' : c));

    private static async Task<string> FindTopicAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        // A user who may not describe the cluster's settings may still be allowed to read the default topic.
        var described = await admin.DescribeConfigsAsync(
            [new(ConfigResourceType.Broker, "")], [Inventory.AuditTopicEntry], cancellation: cancellation);
        var reported = described[0].Entries.FirstOrDefault(static entry => entry.Name == Inventory.AuditTopicEntry)?.Value;
        return reported switch
        {
            "" => throw new CommandException(
                $"the cluster has no audit topic. Set audit.topic = {Inventory.DefaultAuditTopic} on all nodes."),
            not null => reported,
            _ when (await admin.DescribeTopicsAsync([Inventory.DefaultAuditTopic], cancellation))[0].Error
                == Protocol.ErrorCode.UnknownTopicOrPartition =>
                throw new CommandException("the cluster did not report its audit topic. Name it with --topic."),
            _ => Inventory.DefaultAuditTopic,
        };
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var wanted = arguments.GetValue(limit) ?? DefaultLimit;
        if (wanted is < 1 or > MaxLimit)
        {
            throw CommandException.Usage($"--limit must be between 1 and {MaxLimit}.");
        }

        var query = new AuditSearch(wanted + 1)
        {
            Text = arguments.GetValue(search),
            SinceMs = TimeOf(since),
            UntilMs = TimeOf(until),
            IsRejectedOnly = arguments.GetValue(rejected),
        };
        await using var admin = access.Admin(arguments);
        var name = arguments.GetValue(topic) ?? await FindTopicAsync(admin, cancellation);
        var (entries, offline) = await query.RunAsync(admin, access.Settings(arguments).Admin(), name, cancellation);
        Print([.. entries.Take(wanted).Reverse()], arguments.GetValue(json));
        context.Out.Flush();
        context.Warn(entries.Count > wanted ? $"older entries match too. Raise --limit from {wanted}, or narrow the search." : null);
        return offline == 0
            ? ExitCode.Ok
            : throw new CommandException($"{offline} partition(s) of {name} are offline, so the output is incomplete.");

        long? TimeOf(Option<string?> option) => arguments.GetValue(option) is { } text ? TimeInput.Parse(text, option.Name) : null;
    }

    private void Print(List<AuditEntry> entries, bool asJson)
    {
        if (asJson)
        {
            context.Json(entries.ConvertAll(static one =>
                new { one.AtMs, one.Principal, one.Client, one.Host, one.Operation, one.Resource, one.Allowed, one.Reason }));
        }
        else if (entries is [])
        {
            context.Line("No audit entries match.");
        }
        else
        {
            context.Table(["TIME", "PRINCIPAL", "HOST", "OPERATION", "RESOURCE", "DETAILS"], entries.Select(static one => (string[])
            [
                DateTimeOffset.FromUnixTimeMilliseconds(one.AtMs).ToString("u", CultureInfo.InvariantCulture), Cell(one.Principal),
                Cell(one.Host), Cell(one.Operation), Cell(one.Resource), Cell(one.Allowed ? one.Reason : $"REJECTED: {one.Reason}"),
            ]));
        }
    }
}
