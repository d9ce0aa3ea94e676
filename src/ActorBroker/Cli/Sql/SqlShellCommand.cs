using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Registry;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Sql;

/// <summary><c>sql</c>: runs statements from an argument, a file, standard input or an interactive shell.</summary>
internal sealed class SqlShellCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<string[]> execute = CommonOptions.Texts(["--execute", "-e"], "sql", "Run these statements and exit.");
    private readonly Option<string?> file = new("--file", "-f")
    {
        Description = "Run a script and exit. Use - for standard input.", HelpName = "file",
    };

    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print a line of JSON for each row or response.");
    private readonly Option<bool> csv = CommonOptions.Flag("--csv", "Print CSV with a header line.");
    private readonly Option<string?> parquet = CommonOptions.Text("--parquet", "file", "Write the result of one query to a Parquet file.");
    private readonly Option<string[]> variables = CommonOptions.Texts(["--define", "-d"], "name=value", "A variable, used as ${name}.");
    private readonly Option<string[]> limits = CommonOptions.Texts(
        "--set", "key=value", "A limit for the queries that run in this process, such as sql.max-query-memory=2GiB.");
    private readonly Option<bool> fromBeginning = CommonOptions.Flag(
        "--from-beginning", "Start push and persistent queries at the earliest offsets.");
    private readonly Option<string?> url = CommonOptions.Text(
        "--sql-url", "url", "The SQL service. Default: http://HOST:8080/sql on the bootstrap servers.");
    private readonly Option<bool> local = CommonOptions.Flag("--local", "Do not use the SQL service: every name is a topic.");
    private readonly Option<bool> noHistory = CommonOptions.Flag("--no-history", "Do not read or write the shell's history file.");
    private readonly Option<string?> registry = RegistryConnection.UrlOption();

    public static Command Build(CommandContext context)
    {
        var self = new SqlShellCommand(context);
        var command = new Command("sql", "Query topics, streams and tables with SQL. Without -e or -f, start an interactive shell.")
        {
            self.execute, self.file, self.json, self.csv, self.parquet, self.variables, self.fromBeginning, self.limits, self.url,
            self.local, self.noHistory, self.registry, self.access,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        foreach (var pair in (Option[][])[[execute, file], [json, csv], [json, parquet], [csv, parquet], [url, local]])
        {
            if (pair.All(option => arguments.GetResult(option) is { Implicit: false }))
            {
                throw CommandException.Usage($"{pair[0].Name} cannot be used with {pair[1].Name}.");
            }
        }

        string[] scripts = (arguments.GetRequiredValue(execute), arguments.GetValue(file)) switch
        {
            ([_, ..] given, _) => given,
            (_, null) when context.InputIsTerminal => [],
            (_, null or "-") => [ReadInput()],
            (_, var path) => [TextInput.ReadText(path, TextInput.MaxDataBytes)],
        };
        if (scripts is [] && arguments.GetValue(parquet) is not null)
        {
            throw CommandException.Usage("--parquet requires a query from --execute, --file or standard input.");
        }

        var running = RunSessionAsync(arguments, scripts, cancellation);

        // Ctrl+C ends a command that returns an incomplete task. The shell blocks, so that Ctrl+C only cancels a statement.
        return scripts is [] ? Task.FromResult(running.GetAwaiter().GetResult()) : running;
    }

    private async Task<int> RunSessionAsync(ParseResult arguments, string[] scripts, CancellationToken cancellation)
    {
        Uri? address = null;
        if (arguments.GetValue(url) is { } given
            && !(Uri.TryCreate(given, UriKind.Absolute, out address) && address is { Scheme: "http" or "https", Query: "" }))
        {
            throw CommandException.Usage("--sql-url: expected a URL such as http://localhost:8080/sql.");
        }

        var settings = access.Settings(arguments);
        var usesSamePort = address?.AbsolutePath is "/sql" or "/sql/"
            && !settings.RegistrySettings().Any(static setting => setting.Key == "schema.registry.url");
        var registryUrl = arguments.GetValue(registry) ?? (usesSamePort ? new Uri(address!, "/registry").AbsoluteUri : null);
        using var schemas = new CommandCodecs(
            settings.Admin(), token => RegistryConnection.OpenAsync(context, settings, registryUrl, [], token));
        await using var engine = new SqlLocalEngine(settings.Admin(), schemas, SqlLimitArguments.Parse(arguments.GetRequiredValue(limits)));
        using var export = arguments.GetValue(parquet) is { } target ? new SqlExportFile(target) : null;
        using var session = new SqlShellSession(context, engine, address, arguments.GetValue(local))
        {
            Export = export,
            Format = arguments.GetValue(json) ? SqlOutputFormat.Json
                : arguments.GetValue(csv) ? SqlOutputFormat.Csv : SqlOutputFormat.Table,
        };
        foreach (var (name, value) in arguments.GetRequiredValue(variables).Select(text => CommonOptions.Assignment(text, variables.Name)))
        {
            session.Variables[name] = value;
        }

        if (arguments.GetValue(fromBeginning))
        {
            session.Properties["auto.offset.reset"] = "earliest";
        }

        if (scripts is [])
        {
            await new SqlShell(context, session).RunAsync(!arguments.GetValue(noHistory), cancellation);
        }

        foreach (var script in scripts)
        {
            if (await session.RunAsync(script, arguments.GetValue(file), cancellation) is not ExitCode.Ok and var code)
            {
                return code;
            }
        }

        return export is { IsComplete: false }
            ? throw new CommandException($"{export.Name} was not written, because the script has no query.")
            : ExitCode.Ok;
    }

    private string ReadInput()
    {
        using var input = context.OpenInput();
        var buffer = GC.AllocateUninitializedArray<byte>(TextInput.MaxDataBytes + 1);
        var length = input.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        return length < buffer.Length
            ? TextInput.Decode(TextInput.ToByteEncoding(buffer.AsMemory(0, length)).Span).Replace("\r\n", "\n", StringComparison.Ordinal)
            : throw CommandException.Usage($"the script is larger than {TextInput.MaxDataBytes >> 20} MiB. Split it into several scripts.");
    }
}
