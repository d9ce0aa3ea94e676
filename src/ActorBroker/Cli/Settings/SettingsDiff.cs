using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Options;
using ActorBroker.Node.Status;
using BrokerConfigs = ActorBroker.Model.Configs.BrokerConfigs;

namespace ActorBroker.Cli.Settings;

/// <summary>
/// <c>configs --diff</c>: what is not at its default, node by node, and what a restart would change. The first every node tells its clients; the second is in the files that a node was started with, and only it knows
/// which those are: it says so on its own machine.
/// </summary>
internal sealed class SettingsDiff(CommandContext context, NodeDirectories node)
{
    private readonly Option<bool> flag = CommonOptions.Flag(
        "--diff", "Show each node's non-default settings, and what restarting the local node would change.");

    public void AddTo(Command command) => command.Add(flag);

    public bool IsWanted(ParseResult arguments) => arguments.GetValue(flag);

    public async Task<int> RunAsync(KafkaAdmin admin, ParseResult arguments, bool isJson, CancellationToken cancellation)
    {
        var brokers = (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => ConfigResource.Broker(broker.NodeId));
        var differences = (await admin.DescribeConfigsAsync(brokers, cancellation: cancellation)).Select(Difference.Of).ToList();
        var reports = await NodeSettingsReader.TryReadAsync(admin, null, cancellation) ?? [];
        var withoutListeners = reports.Where(static report => report.Settings is not null)
            .Select(static report => new Difference(report.Node, []));
        differences =
        [
            .. differences.UnionBy(withoutListeners, static one => one.Node).OrderBy(static one => one.Node)
                .Select(one => one.With(reports.FirstOrDefault(report => report.Node == one.Node))),
        ];
        var local = node.Find(arguments).Select(static directory => (Node: StatusSocket.Ask(directory)?.NodeId, Report: StatusSocket.AskForSettings(directory))).FirstOrDefault(static one => one.Report is not null);
        if (isJson)
        {
            context.Json(new { Nodes = differences, Restart = local.Report is { } known ? new { local.Node, Changes = known.Settings.Where(static setting => setting.IsChanged), known.Problems } : null });
            return ExitCode.Ok;
        }

        foreach (var difference in differences)
        {
            var isComplete = reports.Any(report => report.Node == difference.Node && report.Settings is not null);
            Show(difference, isComplete || difference.Node != local.Node ? null : local.Report);
        }

        foreach (var silent in reports.Where(static report => report.Settings is null))
        {
            context.Line($"Node {silent.Node} did not report the settings that Kafka does not have.");
        }

        if (local.Report is { } report)
        {
            ShowRestart(local.Node!.Value, report, differences.Find(difference => difference.Node == local.Node)?.Settings ?? []);
        }
        else
        {
            context.Line("To see what a restart would change, run this command on the node's machine with --data-dir.");
        }

        return ExitCode.Ok;
    }

    /// <param name="report">The local report of a node that does not report its effective settings.</param>
    private void Show(Difference difference, SettingsReport? report)
    {
        var rows = difference.Settings.Select(static setting => (string[])["  " + setting.Name, setting.Value, setting.Default, setting.Source])
            .Concat(report?.Settings.Where(static setting => setting.Kafka is null && setting.Now != setting.Default).Select(static setting => (string[])["  " + setting.Name, setting.Now, setting.Default, "node"]) ?? [])
            .ToList();
        context.Line(rows.Count == 0 ? $"Node {difference.Node} has all settings at their defaults." : $"Node {difference.Node} differs from the defaults in:");
        if (rows.Count > 0)
        {
            context.Table(["  NAME", "VALUE", "DEFAULT", "SET-FOR"], rows);
        }

        context.Line();
    }

    private void ShowRestart(int id, SettingsReport report, IReadOnlyList<DifferentSetting> present)
    {
        var changes = report.Settings.Where(static setting => setting.IsChanged).ToList();
        context.Line(changes.Count == 0 ? $"A restart of node {id} would change nothing." : $"A restart of node {id} would change:");
        if (changes.Count > 0)
        {
            context.Table(
                ["  NAME", "NOW", "THEN", "WRITTEN-IN"],
                changes.Select(change => (string[])["  " + change.Name, change.Now, Then(change, present), change.Place ?? "-"]));
        }

        foreach (var problem in report.Problems)
        {
            context.Line($"It would not start again: {problem}");
        }
    }

    /// <summary>What was set at run time counts before what is in files.</summary>
    private static string Then(SettingReport change, IReadOnlyList<DifferentSetting> present) =>
        present.FirstOrDefault(setting => setting.Name == change.Kafka && setting.Source != DifferentSetting.OfNode) is { } made
            ? $"{change.Next} (no effect: {made.Value} is set for the {made.Source})"
            : change.Next;

    private sealed record DifferentSetting(string Name, string Value, string Default, string Source)
    {
        public const string OfNode = "node";

        /// <summary>Gets the file and line, variable or option; null for a dynamic change, or if the node does not report it.</summary>
        public string? Place { get; init; }

        public static DifferentSetting Of(ConfigEntry entry) => new(
            entry.Name,
            entry.IsSensitive ? "(hidden)" : entry.Value ?? "null",
            entry.Synonyms.FirstOrDefault(static synonym => synonym.Source == ConfigSource.DefaultConfig) is { } standard ? standard.Name == entry.Name || entry.Name.EndsWith("." + standard.Name, StringComparison.Ordinal) ? standard.Value ?? "null" : $"{standard.Name}={standard.Value}" : "-",
            entry.Source switch { ConfigSource.DynamicBrokerConfig => "broker", ConfigSource.DynamicDefaultBrokerConfig => "cluster", _ => OfNode });
    }

    private sealed record Difference(int Node, IReadOnlyList<DifferentSetting> Settings)
    {
        /// <summary>Adds the places of Kafka's settings, and the settings that DescribeConfigs does not return.</summary>
        public Difference With(NodeSettingsReport? report)
        {
            var written = (report?.Settings ?? []).Where(static one => one.IsSetByUser() && one.Source != SettingSource.Dynamic).ToList();
            var placed = Settings.Select(known => known with { Place = written.Find(one => one.KafkaName == known.Name)?.Place });
            var others =
                from setting in written
                where (setting.Value is not null || setting.IsSecret) && setting.Value != setting.Default
                where setting.KafkaName is null || !(Settings.Count > 0 && BrokerConfigs.IsKnown(setting.KafkaName))
                select new DifferentSetting(setting.Name, SettingsShow.ValueOf(setting), setting.Default ?? "-", DifferentSetting.OfNode)
                {
                    Place = setting.Place,
                };
            return this with { Settings = [.. placed, .. others] };
        }

        public static Difference Of(ConfigDescription description)
        {
            new OperationResult<ConfigResource>(description.Resource, description.Error, description.Message).ThrowIfFailed();
            return new Difference(
                int.Parse(description.Resource.Name, CultureInfo.InvariantCulture),
                [.. description.Entries.Where(static entry => entry.Source is not (ConfigSource.DefaultConfig or ConfigSource.Unknown)).OrderBy(static entry => entry.Name, StringComparer.Ordinal).Select(DifferentSetting.Of)
                    .Where(static setting => setting.Value != setting.Default)]);
        }
    }
}
