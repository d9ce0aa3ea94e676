using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Options;
using ActorBroker.Node.Status;

namespace ActorBroker.Cli.Settings;

/// <summary><c>configs show</c>: the values with which nodes run, and their sources.</summary>
internal sealed class SettingsShow(CommandContext context, NodeDirectories local, ClusterAccess access)
{
    private readonly Option<bool> flag = CommonOptions.Flag(
        "--show", "Show each node's effective settings with their sources, including those of Akka.NET.");
    private readonly Option<int?> node = CommonOptions.Number("--node", "With --show: only this node.");
    private readonly Option<string?> key = CommonOptions.Text(
        "--key", "text", "With --show: only the settings whose name or Kafka name contains the text, including defaults.");

    public Option<bool> Flag => flag;

    public static string ValueOf(EffectiveSetting setting) => setting.IsSecret ? "(hidden)" : setting.Value switch
    {
        null => "(ignored)",
        "" => "\"\"",
        var value => value.ReplaceLineEndings(" "),
    };

    public static string SourceOf(EffectiveSetting setting) => $"{setting.Source} {setting.Place}".TrimEnd();

    /// <summary>Prints a table with the value last, because it can be long, and then the notes.</summary>
    public static void Print(CommandContext context, IReadOnlyList<EffectiveSetting> settings)
    {
        context.Table(
            ["  NAME", "SOURCE", "VALUE"],
            settings.Select(static setting => (string[])["  " + setting.Name, SourceOf(setting), ValueOf(setting)]));
        foreach (var setting in settings.Where(static setting => setting.Note is not null))
        {
            context.Line($"  Note: {setting.Name}: {setting.Note}");
        }
    }

    public void AddTo(Command command)
    {
        command.Add(flag);
        command.Add(node);
        command.Add(key);
    }

    public async Task<int> RunAsync(ParseResult arguments, bool includesDefaults, bool isJson, CancellationToken cancellation)
    {
        var text = arguments.GetValue(key);
        var reports = (await ReadAsync(arguments, cancellation))
            .Select(report => report with { Settings = report.Settings?.Where(IsWanted).ToList() }).ToList();
        if (isJson)
        {
            context.Json(reports.Select(static report => new
            {
                report.Node,
                Responded = report.Settings is not null,
                Settings = (report.Settings ?? []).Select(static one =>
                    new { one.Name, one.Value, one.Source, one.Place, one.Default, one.KafkaName, one.IsSecret, one.Note }),
            }));
        }
        else
        {
            reports.ForEach(Print);
        }

        return reports.TrueForAll(static report => report.Settings is not null) ? ExitCode.Ok : ExitCode.Failed;

        bool IsWanted(EffectiveSetting setting) => text is null
            ? includesDefaults || setting.IsSetByUser() || setting.Note is not null
            : $"{setting.Name} {setting.KafkaName}".Contains(text, StringComparison.OrdinalIgnoreCase);
    }

    private async Task<IReadOnlyList<NodeSettingsReport>> ReadAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var id = arguments.GetValue(node);
        IReadOnlyList<NodeSettingsReport> reports;
        if (local.IsGiven(arguments))
        {
            var directories = local.Find(arguments);
            reports = directories.Select(StatusSocket.AskForEffectiveSettings).FirstOrDefault(static found => found is not null)
                ?? throw new CommandException($"no node in {string.Join(", ", directories)} reports its settings. Start or upgrade it.");
        }
        else
        {
            await using var admin = access.Admin(arguments);
            reports = await NodeSettingsReader.TryReadAsync(admin, id, cancellation)
                ?? throw new CommandException("the broker does not report effective settings. Upgrade it, or use configs describe.");
        }

        return id is null || reports.Any(report => report.Node == id) ? reports : throw new CommandException($"found no node {id}.");
    }

    private void Print(NodeSettingsReport report)
    {
        context.Line(report.Settings switch
        {
            null => $"Node {report.Node} did not respond. It is down, unreachable, or runs release 1.0.0 or earlier.",
            [] => $"Node {report.Node} has no such settings.",
            _ => $"Node {report.Node}:",
        });
        if (report.Settings is [_, ..] settings)
        {
            Print(context, settings);
        }

        context.Line();
    }
}
