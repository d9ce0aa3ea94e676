using System.CommandLine;
using System.CommandLine.Help;
using ActorBroker.Backup;
using ActorBroker.Cli.Backups;
using ActorBroker.Cli.Certificates;
using ActorBroker.Cli.Cluster;
using ActorBroker.Cli.Completion;
using ActorBroker.Cli.Declarations;
using ActorBroker.Cli.Demo;
using ActorBroker.Cli.Dump;
using ActorBroker.Cli.Groups;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Performance;
using ActorBroker.Cli.Reassignments;
using ActorBroker.Cli.Records;
using ActorBroker.Cli.Registry;
using ActorBroker.Cli.Security;
using ActorBroker.Cli.Settings;
using ActorBroker.Cli.Sql;
using ActorBroker.Cli.Standalone;
using ActorBroker.Cli.Support;
using ActorBroker.Cli.Topics;
using ActorBroker.Cli.Transactions;
using ActorBroker.Cli.Verbs;
using ActorBroker.Client;
using ActorBroker.Start;

namespace ActorBroker.Cli;

/// <summary>The tree of commands. Exit codes: 0 done, 1 failed, 2 the command line cannot be used.</summary>
internal static class CommandLine
{
    public static bool IsCommand(string name) => name == "help" || CommandGroups.Names.Contains(name);

    public static async Task<int> RunAsync(string[] args, CommandContext context)
    {
        // Installed copies of deploy/rolling-restart run `cluster` without a verb, and take any JSON for the cluster's state.
        if (Array.IndexOf(args, "--json") is >= 0 and var json && args.ElementAtOrDefault(json + 1) != "false"
            && args is not ["cluster", ['-', ..], ..])
        {
            context = context with { Error = new JsonErrorWriter(context.Error) };
        }

        try
        {
            // A response file can contain the command's name.
            for (var filesRead = 0; args is [['@', _, ..] file, ..]; filesRead++)
            {
                args = ResponseFile.Expand(args, file, filesRead);
            }

            args = args is ["help", ..] ? [.. args[1..], "--help"] : args;
            args = args is [var singular, ..] && !IsCommand(singular) && IsCommand($"{singular}s") ? [$"{singular}s", .. args[1..]] : args;
            args = args is ["cluster", "api-versions", ..] ? args[1..] : args; // as in kafka-cluster

            // The command's name stays first. Otherwise the parser drops a first argument that ends with /NAME as the program's path.
            var result = Meant(args, context) is { } command ? ParseCommand(command, args, context) : ParseFlags(Root(context), args);
            if (result.Action is HelpAction)
            {
                context.Out.Write(HelpText.Of(result.CommandResult.Command));
                return ExitCode.Ok;
            }

            return UsageErrors.Report(result, args, context)
                ? ExitCode.Usage
                : await Termination.RunAsync(result, new CommandInvocation(context));
        }
        catch (CommandException error)
        {
            context.Fail(error.Message);
            return error.ExitCode;
        }
        catch (Exception error) when (error is KafkaException or BackupException or IOException or UnauthorizedAccessException)
        {
            context.Fail(ErrorText.Of(error), error);
            return ExitCode.Failed;
        }
        catch (Exception error) when (error is ArgumentException or FormatException)
        {
            context.Fail(ErrorText.Of(error), error);
            return ExitCode.Usage;
        }
        catch (OperationCanceledException)
        {
            context.Fail("stopped.");
            return ExitCode.Failed;
        }
        finally
        {
            context.Out.Flush(); // what is awaited here would have the thread pool start
        }
    }

    /// <summary>The command that is meant, alone: the root with its help costs a tenth of the time that a short command takes. Null when help is wanted, or no command is named.</summary>
    private static Command? Meant(string[] args, CommandContext context) =>
        args.Length == 0 || Array.Exists(args, static word => word is "--help" or "-h" or "-?")
            ? null
            : Shorthands.AddAliases(Build(args[0], context));

    /// <summary>Built one by one: a command waits neither for the options of all others nor for their classes.</summary>
    /// <returns>Null where there is none of this name.</returns>
    private static Command? Build(string name, CommandContext context) => name switch
    {
        StartArguments.Verb => Start(),
        "demo" => DemoCommand.Build(context),
        "service" => WindowsServices.ServiceCommand.Build(context),
        "cluster" => ClusterCommand.Build(context),
        "quorum" => QuorumCommand.Build(context),
        "status" => StatusCommand.Build(context),
        "doctor" => DoctorCommand.Build(context),
        "top" => TopCommand.Build(context),
        "losses" => LossesCommand.Build(context),
        "bundle" => BundleCommand.Build(context),
        "topics" => TopicsCommand.Build(context),
        "produce" => ProduceCommand.Build(context),
        "consume" => ConsumeCommand.Build(context),
        "share-consume" => ShareConsumeCommand.Build(context),
        "groups" => GroupsCommand.Build(context),
        "share-groups" => GroupsCommand.BuildForShareGroups(context),
        "streams-groups" => GroupsCommand.BuildForStreamsGroups(context),
        "transactions" => TransactionsCommand.Build(context),
        "get-offsets" => GetOffsetsCommand.Build(context),
        "delete-records" => DeleteRecordsCommand.Build(context),
        "configs" => ConfigsCommand.Build(context),
        "client-metrics" => ClientMetricsCommand.Build(context),
        "features" => FeaturesCommand.Build(context),
        "api-versions" => ApiVersionsCommand.Build(context),
        "users" => UsersCommand.Build(context),
        "acls" => AclsCommand.Build(context),
        "audit" => AuditCommand.Build(context),
        "quotas" => QuotasCommand.Build(context),
        "tokens" => TokensCommand.Build(context),
        "certificates" => CertificatesCommand.Build(context),
        "reassign" => ReassignCommand.Build(context),
        "elect" => ElectCommand.Build(context),
        "log-dirs" => LogDirsCommand.Build(context),
        "dump-log" => DumpLogCommand.Build(context),
        "storage" => StorageCommand.Build(context),
        "perf-produce" => PerfProduceCommand.Build(context),
        "perf-consume" => PerfConsumeCommand.Build(context),
        "e2e-latency" => EndToEndLatencyCommand.Build(context),
        "verify-producer" => VerifyProducerCommand.Build(context),
        "verify-consumer" => VerifyConsumerCommand.Build(context),
        "verify-share-consumer" => VerifyShareConsumerCommand.Build(context),
        "queues" => Queues.QueuesCommand.Build(context),
        "mqtt" => Devices.MqttCommand.Build(context),
        "connectors" => Connectors.ConnectorsCommand.Build(context),
        "schemas" => SchemasCommand.Build(context),
        "connect" => ConnectCommand.Build(context),
        "sql" => SqlShellCommand.Build(context),
        "backup" => BackupCommand.Build(context),
        "restore" => RestoreCommand.Build(context),
        "links" => Links.LinksCommand.Build(context),
        "apply" => ApplyCommand.Build(context),
        "export" => ExportCommand.Build(context),
        "contexts" => Contexts.ContextsCommand.Build(context),
        "completion" => CompletionCommand.Build(context, Root),
        _ => null,
    };

    public static RootCommand Root(CommandContext context)
    {
        var root = new RootCommand("ActorBroker, a Kafka-compatible message broker. Run it without a command to start a node.");
        foreach (var name in CommandGroups.Names)
        {
            var command = Shorthands.AddAliases(Build(name, context))!;
            var verbs = VerbCatalog.VerbsOf(name);
            foreach (var verb in verbs)
            {
                command.Subcommands.Add(BuildVerb(command, verb, verbs, context));
            }

            root.Subcommands.Add(command);
        }

        root.SetAction((_, cancellation) => StartCommand.RunAsync([], cancellation));
        return root;
    }

    private static VerbCommand BuildVerb(Command owner, Verb verb, Verb[] siblings, CommandContext context)
    {
        var command = new VerbCommand(owner, verb, siblings);
        command.SetAction((parsed, cancellation) =>
            new VerbRun(command, parsed, context, other => Shorthands.AddAliases(Build(owner.Name, other))!).RunAsync(cancellation));
        return command;
    }

    /// <summary>Parses a line with a verb, which may follow options. A line that is valid only with flags is parsed as such.</summary>
    private static ParseResult ParseCommand(Command command, string[] args, CommandContext context)
    {
        args = ExpandResponseFiles(command, args);
        var verbs = VerbCatalog.VerbsOf(command.Name);
        if (args is [_, "ls", ..] && Array.Exists(verbs, static verb => verb.Name == "list")
            && !Array.Exists(verbs, verb => args.Contains(verb.Flag)))
        {
            args = [args[0], "list", .. args[2..]];
        }

        for (var i = 1; i < args.Length; i++)
        {
            // The same word can be the value of an option.
            if (Array.Find(verbs, verb => verb.Name == args[i]) is { } verb
                && (i == 1 || Parse(command, args[..(i + 1)]).UnmatchedTokens.SequenceEqual([verb.Name])))
            {
                var subcommand = BuildVerb(command, verb, verbs, context);
                var result = Parse(subcommand, [verb.Name, .. args[1..i], .. args[(i + 1)..]]);
                return subcommand.ErrorsOf(result).Count > 0 && ParseFlags(command, args) is { Errors.Count: 0 } flags
                    && AcceptForeignOptions(subcommand, flags, context) ? flags : result;
            }
        }

        return ParseFlags(command, args);
    }

    /// <summary>Warns about the options of other verbs. A deletion rejects those that the user may expect to narrow it.</summary>
    private static bool AcceptForeignOptions(VerbCommand verb, ParseResult flags, CommandContext context)
    {
        // An ActionCommand rejects such options itself.
        var foreign = verb.Owner is ActionCommand ? [] : verb.ForeignOptionsIn(flags);
        if (verb.Verb.Deletes && foreign.Except(["--execute", "--verbose"]).Any())
        {
            return false;
        }

        foreach (var option in foreign)
        {
            context.Warn($"{option} is not an option of {CommandEntry.PathOf(verb)}, and may have no effect.");
        }

        return true;
    }

    private static ParseResult ParseFlags(Command command, string[] args)
    {
        args = ExpandResponseFiles(command, args);
        var result = Parse(command, args);
        return Shorthands.Resolve(result, args, meant => Parse(command, meant)) ?? result;
    }

    /// <summary>An option's value is never a response file: the name of a group or a user may start with @.</summary>
    private static string[] ExpandResponseFiles(Command command, string[] args, int filesRead = 0) =>
        Array.Exists(args, static word => word is ['@', ..])
        && Parse(command, args).UnmatchedTokens.FirstOrDefault(token => token is ['@', _, ..] && args.Contains(token)) is { } file
            ? ExpandResponseFiles(command, ResponseFile.Expand(args, file, filesRead), filesRead + 1)
            : args;

    private static ParseResult Parse(Command command, string[] args) =>
        command.Parse(args, new() { ResponseFileTokenReplacer = null, EnablePosixBundling = !Shorthands.HasMistypedOption(args) });

    /// <summary>Only for the help text: a start without a question for help never comes here.</summary>
    private static Command Start()
    {
        var command = new Command(StartArguments.Verb, "Start a node and run until SIGTERM or Ctrl+C. This is the default command.")
        {
            new Option<string[]>("--config")
            {
                Description = "A HOCON file; see reference.conf for all settings. Can be repeated, and later files take precedence.",
                HelpName = "file",
            },
            new Option<string>("--data-dir") { Description = "Directory for the logs (storage.data-dirs).", HelpName = "directory" },
            new Option<string[]>("--listener")
            {
                Description = "An address to listen on (listeners), as [NAME://]host:port. Can be repeated.", HelpName = "address",
            },
            new Option<string[]>("--set")
            {
                Description = "A setting, by its ActorBroker key or Kafka property name. Can be repeated.", HelpName = "key=value",
            },
            new Option<string>("--properties")
            {
                Description = "A Kafka server.properties file. It can also be passed as a positional argument.", HelpName = "file",
            },
            new Option<string[]>("--override")
            {
                Description = "Override a property in server.properties, as in kafka-server-start.sh. Can be repeated.",
                HelpName = "name=value",
            },
        };
        command.SetAction((_, cancellation) => StartCommand.RunAsync([], cancellation));
        return command;
    }
}
