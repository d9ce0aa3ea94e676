using System.CommandLine;
using System.Text;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Text;
using ActorBroker.Node.Status;

namespace ActorBroker.Cli.Support;

/// <summary><c>bundle</c>: one file with what somebody needs who helps with a problem from afar, without secrets and without records.</summary>
internal sealed class BundleCommand(CommandContext context)
{
    private const int MostLogBytes = 32 * 1024 * 1024;

    private readonly ClusterAccess access = new();
    private readonly NodeDirectories node = new();
    private readonly Option<string?> output = CommonOptions.Text(
        "--output", "file", "The output file, which must not exist. Default: actorbroker-TIME.tar.gz.");
    private readonly Option<string[]> logs = CommonOptions.Texts("--log", "file", "A log file of the node. The last 32 MiB are included.");
    private readonly Option<string?> metrics = CommonOptions.Text(
        "--metrics-url", "url", "The URL of the node's Prometheus metrics endpoint.");

    public static Command Build(CommandContext context)
    {
        var self = new BundleCommand(context);
        var command = new Command("bundle", "Create a support bundle with a node's logs, redacted settings, metadata, threads and actors.")
        {
            self.output, self.logs, self.metrics, self.access, CommonOptions.Json(),
        };
        self.node.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var path = arguments.GetValue(output) ?? $"actorbroker-{DateTime.UtcNow:yyyyMMdd-HHmmss}.tar.gz";
        List<string> missing;
        await using (var bundle = new BundleFile(path))
        {
            missing = bundle.Missing;
            await AddNodeAsync(bundle, arguments, cancellation);
            await AddClusterAsync(bundle, arguments, cancellation);
            foreach (var log in arguments.GetRequiredValue(logs))
            {
                await bundle.AddAsync($"logs/{Path.GetFileName(log)}", () => EndOfAsync(log, cancellation), cancellation);
            }

            if (arguments.GetValue(metrics) is { } url)
            {
                using var client = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
                await bundle.AddAsync("metrics.txt", () => client.GetStringAsync(url, cancellation), cancellation);
            }
        }

        context.EndProgress();
        missing.ForEach(one => context.Error.WriteLine($"Not in the bundle: {one}"));
        context.Done($"Wrote {path}. Review it before sharing: it contains topic, group, user and host names.", new { path, missing });
        return ExitCode.Ok;
    }

    private async Task AddNodeAsync(BundleFile bundle, ParseResult arguments, CancellationToken cancellation)
    {
        context.Progress("collecting node information");
        var loaded = LoadSettings(bundle, node.Sources(arguments));
        var directories = loaded.Options.Storage.DataDirs;
        await bundle.AddAsync("machine.txt", () => Task.FromResult(Machine.Describe(directories)), cancellation);
        HashSet<string> names = [];
        foreach (var (index, file) in node.Files(arguments).Index())
        {
            var name = names.Add(Path.GetFileName(file)) ? Path.GetFileName(file) : $"{index + 1}-{Path.GetFileName(file)}";
            await bundle.AddAsync($"settings/{name}",
                () => Task.Run(() => Redaction.Apply(TextInput.ReadText(file), SettingsDescription.SecretsOf(loaded))), cancellation);
        }

        var report = directories.Select(StatusSocket.Ask).FirstOrDefault(static answer => answer is not null);
        await bundle.AddAsync(
            "node.json",
            () => Task.FromResult(
                CommandContext.ToJson(report ?? throw new CommandException($"no running node found in {string.Join(", ", directories)}"))),
            cancellation);
        if (report is not null)
        {
            if (directories.Select(StatusSocket.AskForEffectiveSettings).FirstOrDefault(static found => found is not null) is [var own])
            {
                await bundle.AddAsync("node-settings.json", () => Task.FromResult(CommandContext.ToJson(own)), cancellation);
            }

            if (directories.Select(StatusSocket.AskForSelfReport).FirstOrDefault(static found => found is not null) is { } state)
            {
                await bundle.AddAsync("node-report.json", () => Task.FromResult(CommandContext.ToJson(state)), cancellation);
            }

            await bundle.AddAsync("threads.txt", () => Task.FromResult(Machine.Threads(report.Process)), cancellation);
            await bundle.AddAsync("actors.txt", () => Task.FromResult(directories.Select(StatusSocket.AskForActors).FirstOrDefault(static tree => tree is not null) ?? ""), cancellation);
        }
    }

    /// <summary>Invalid files must not prevent a bundle, because they may be the problem that it is for.</summary>
    private static LoadedOptions LoadSettings(BundleFile bundle, SettingSources sources)
    {
        try
        {
            return OptionsLoader.Load(sources);
        }
        catch (OptionsException)
        {
            bundle.Missing.Add("the node's data directories from its settings, which are invalid. Run actorbroker configs check.");
            return OptionsLoader.Load(new() { DataDir = sources.DataDir });
        }
    }

    private async Task AddClusterAsync(BundleFile bundle, ParseResult arguments, CancellationToken cancellation)
    {
        context.Progress("collecting cluster information");
        await using var admin = new KafkaAdmin(access.Settings(arguments).Admin());
        await Add("cluster", async () => await admin.DescribeClusterAsync(cancellation));
        if (bundle.Missing.Exists(static one => one.StartsWith("cluster", StringComparison.Ordinal)))
        {
            return;
        }

        await Add("reports", async () =>
            (await ClusterReports.ReadAsync(admin, (await admin.DescribeClusterAsync(cancellation)).Brokers, cancellation)).Nodes);
        await Add("quorum", async () => await admin.DescribeQuorumAsync(cancellation));
        await Add("features", async () => await admin.Features.DescribeAsync(cancellation));
        await Add("topics", async () => await admin.ListTopicsAsync(includeInternal: true, cancellation));
        await Add("moves", async () => await admin.Partitions.ListReassignmentsAsync(cancellation));
        await Add("log-dirs", async () => await admin.DescribeLogDirsAsync(cancellation: cancellation));
        await Add("groups", async () => await admin.DescribeGroupsAsync((await admin.ListGroupsAsync(cancellation: cancellation)).Select(static group => group.GroupId), cancellation));
        await Add("transactions", async () => await admin.Transactions.ListAsync(cancellation: cancellation));
        await Add("configs", async () => await ConfigsAsync(admin, cancellation));
        await Add("settings", async () => await NodeSettingsReader.TryReadAsync(admin, null, cancellation) ?? []);
        await Add("links", async () =>
            await admin.Links.IsSupportedAsync(cancellation) ? await admin.Links.DescribeAsync(null, cancellation) : []);

        Task Add(string name, Func<Task<object>> collect) => bundle.AddAsync($"{name}.json", async () => CommandContext.ToJson(await collect()), cancellation);
    }

    /// <summary>The brokers tell no secrets.</summary>
    private static async Task<object> ConfigsAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var resources = (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => ConfigResource.Broker(broker.NodeId))
            .Concat((await admin.ListTopicsAsync(includeInternal: true, cancellation)).Select(static topic => ConfigResource.Topic(topic.Name)));
        return (await admin.DescribeConfigsAsync(resources, cancellation: cancellation)).Select(static one => new
        {
            one.Resource, Configs = one.Entries.Where(static entry => !entry.IsDefault).Select(static entry => new { entry.Name, Value = entry.IsSensitive ? null : entry.Value, entry.Source }),
        });
    }

    private static async Task<string> EndOfAsync(string path, CancellationToken cancellation)
    {
        await using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        file.Seek(-Math.Min(file.Length, MostLogBytes), SeekOrigin.End);
        using var reader = new StreamReader(file, Encoding.UTF8);
        return await reader.ReadToEndAsync(cancellation);
    }
}
