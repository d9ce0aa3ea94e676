using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Node.Status;

namespace ActorBroker.Cli.Support;

/// <summary><c>status</c>: asks the node of a data directory on this machine how far it is. It answers also while it recovers its logs, before its listeners
/// are open.</summary>
internal sealed class StatusCommand(CommandContext context)
{
    private readonly NodeDirectories node = new();
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> wait = CommonOptions.Flag(
        "--wait", "Wait until the node is serving clients, and show log recovery progress.");

    public static Command Build(CommandContext context)
    {
        var self = new StatusCommand(context);
        var command = new Command(
            "status",
            "Show the state of a local node (opening or recovering logs, serving or stopping) and its known brokers, including "
            + "fenced brokers.")
        {
            self.wait, self.json,
        };
        self.node.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var directories = node.Find(arguments);
        var report = Ask(directories);
        while (arguments.GetValue(wait) && report.Phase is (NodePhase.Starting or NodePhase.OpeningLogs))
        {
            context.Progress(Progress(report));
            await Task.Delay(LookEvery, cancellation);
            report = Ask(directories);
        }

        context.EndProgress();
        if (arguments.GetValue(json))
        {
            context.Json(report);
            return ExitCode.Ok;
        }

        context.Line(string.Create(
            CultureInfo.InvariantCulture, $"Node: {report.NodeId}  Process: {report.Process}  Version: {report.Version}  State: {report.Phase} for {report.PhaseSeconds:F1} s"));
        context.Table(
            ["DIRECTORY", "STATE", "#LOGS", "#OPENED", "#VERIFIED-BYTES", "#CUT-BYTES", "#STRAYS", "#STRAY-BYTES"],
            report.Directories.Select(directory => (string[])
            [
                directory.Path, directory.Phase.ToString(), Text(directory.Logs), Text(directory.OpenedLogs), Text(directory.VerifiedBytes), Text(directory.CutBytes),
                Text(directory.Strays), Text(directory.StrayBytes),
            ]));
        if (report.Directories.Any(directory => directory.Strays > 0))
        {
            context.Line(
                "Strays are replica directories that are not in the cluster metadata (their names end in -stray). They are unused: "
                + "inspect them, then delete them.");
        }

        if (report.Brokers.Count > 0)
        {
            context.Table(
                ["#BROKER", "STATE", "ADDRESS", "RACK", "#EPOCH"],
                report.Brokers.Select(broker => (string[])[Text(broker.Id), broker.State.ToString(), broker.Address ?? "-", broker.Rack ?? "-", Text(broker.Epoch)]));
        }

        return ExitCode.Ok;
    }

    private static NodeReport Ask(IReadOnlyList<string> directories) => directories.Select(StatusSocket.Ask).FirstOrDefault(static answer => answer is not null)
        ?? throw new CommandException(
            $"no running node found in {string.Join(", ", directories)}. Specify one of the node's data directories with --data-dir.");

    private static string Progress(NodeReport report) => report.Phase == NodePhase.Starting ? "starting"
        : $"{report.Directories.Sum(static directory => directory.OpenedLogs)} of {report.Directories.Sum(static directory => directory.Logs)} logs are open, "
            + $"{(report.Directories.Sum(static directory => directory.VerifiedBytes) / 1_000_000.0).ToString("F1", CultureInfo.InvariantCulture)} MB verified";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
