using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Configuration;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Cli.Support;

/// <summary><c>storage random-uuid</c>, <c>storage format</c> and <c>storage info</c>, with the options of kafka-storage.</summary>
internal sealed class StorageFormatCommand(CommandContext context)
{
    private readonly Option<string?> config = new("--config", "-c")
    {
        Description = "The node's server.properties, or its HOCON file if the name ends with .conf.",
        HelpName = "file",
    };

    private readonly Option<string?> clusterId = new("--cluster-id", "-t") { Description = "The id of the cluster.", HelpName = "id" };
    private readonly Option<bool> ignoreFormatted = new("--ignore-formatted", "-g") { Description = "Skip formatted directories." };
    private readonly Option<bool> standalone = new("--standalone", "-s") { Description = "Check that this node is the only controller." };
    private readonly Option<bool> joins = new("--no-initial-controllers", "-N") { Description = "Check that this node joins others." };
    private readonly Option<string?> controllers = new("--initial-controllers", "-I")
    {
        Description = "Check that these controllers are the configured voters.",
        HelpName = "id@host:port:directory,...",
    };

    public Command RandomUuid()
    {
        var command = new Command("random-uuid", "Print a new cluster id.");
        command.SetAction(_ => context.Line(TopicId.NewRandom().ToString()));
        return command;
    }

    public Command Format()
    {
        var command = new Command("format", "Assign the data directories to a cluster. Optional: a node also formats them when it starts.")
        {
            config, clusterId, ignoreFormatted, standalone, joins, controllers,
        };
        command.SetAction(RunFormat);
        return command;
    }

    public Command Info()
    {
        var command = new Command("info", "Show the cluster and the node that each data directory belongs to.") { config };
        command.SetAction(RunInfo);
        return command;
    }

    private int RunFormat(ParseResult arguments)
    {
        var id = CommonOptions.Required(arguments, clusterId).Trim();
        var options = Load(arguments);
        if (!NodeOptions.IsClusterId(id))
        {
            throw CommandException.Usage($"--cluster-id: \"{id}\" is not a valid id. Create one with storage random-uuid.");
        }

        if (options.Node.ClusterId is { } configured && configured != id)
        {
            throw CommandException.Usage($"--cluster-id: node.cluster-id is {configured}. Use the same id.");
        }

        CheckQuorum(arguments, options);
        var unformatted = new List<string>();
        foreach (var directory in options.Storage.DataDirs)
        {
            if (Read(directory) is not { } found)
            {
                unformatted.Add(directory);
            }
            else if (found.ClusterId != id && arguments.GetValue(ignoreFormatted)
                && context.FindVariable(ImageEnvironment.Marker) is "true")
            {
                // Start scripts for Confluent's image format with a new random id at each start.
                context.Warn($"{directory} keeps its cluster id {found.ClusterId}.");
            }
            else if (Mismatch(directory, found, id, options.Node.Id) is { } mismatch)
            {
                throw new CommandException(mismatch);
            }
            else if (!arguments.GetValue(ignoreFormatted))
            {
                throw new CommandException($"Log directory {directory} is already formatted. Use --ignore-formatted to skip it.");
            }
        }

        var volumes = new NodeVolumes(RealFileSystem.Instance, options.Storage.DataDirs);
        if (volumes.FindMissing() is [var missing, ..])
        {
            throw new CommandException($"The volume that this node used at {missing.Path} is missing. {volumes.Advice}.");
        }

        foreach (var directory in unformatted)
        {
            context.Line($"Formatting data directory {directory} with cluster id {id}.");
            Directory.CreateDirectory(directory);
            new MetaProperties(id, options.Node.Id, TopicId.NewRandom()).Write(RealFileSystem.Instance, directory);
        }

        if (unformatted.Count == 0)
        {
            context.Line("All of the log directories are already formatted.");
        }

        return ExitCode.Ok;
    }

    /// <summary>The first voters come from the settings, so Kafka's options for them must agree with the settings.</summary>
    private void CheckQuorum(ParseResult arguments, BrokerOptions options)
    {
        var voters = options.Cluster.Voters;
        var isAlone = voters.All(voter => voter.Id == options.Node.Id);
        if (arguments.GetValue(isAlone ? joins : standalone))
        {
            throw CommandException.Usage(isAlone
                ? "--no-initial-controllers: the settings name no other controller. Set controller.quorum.voters."
                : "--standalone: the settings name other controllers. Remove the option.");
        }

        if (arguments.GetValue(controllers)?.Split(',', StringSplitOptions.TrimEntries) is { } given)
        {
            var wanted = Array.ConvertAll(given, static entry => entry[..Math.Max(entry.LastIndexOf(':'), 0)]);
            if (!wanted.ToHashSet().SetEquals(voters.Select(static voter => $"{voter.Id}@{voter.Address}")))
            {
                throw CommandException.Usage($"--initial-controllers: set controller.quorum.voters={string.Join(',', wanted)} first.");
            }
        }
    }

    private int RunInfo(ParseResult arguments)
    {
        var options = Load(arguments);
        var id = options.Node.ClusterId;
        var exitCode = ExitCode.Ok;
        foreach (var directory in options.Storage.DataDirs)
        {
            var error = $"{directory} is not formatted.";
            if (Read(directory) is { } found)
            {
                context.Line($"Found log directory:\n  {directory}\n");
                context.Line($"Found metadata: {{cluster.id={found.ClusterId}, directory.id={found.DirectoryId}, "
                    + $"node.id={found.NodeId}, version=1}}\n");
                error = Mismatch(directory, found, id ??= found.ClusterId, options.Node.Id);
            }

            if (error is not null)
            {
                context.Line($"Found problem:\n  {error}\n");
                exitCode = ExitCode.Failed;
            }
        }

        return exitCode;
    }

    private static string? Mismatch(string directory, MetaProperties found, string id, NodeId node) =>
        found.ClusterId == id && found.NodeId == node
            ? null
            : $"{directory} belongs to node {found.NodeId} of cluster {found.ClusterId}, not to node {node} of cluster {id}.";

    private static MetaProperties? Read(string directory)
    {
        try
        {
            return Directory.Exists(directory) ? MetaProperties.TryRead(RealFileSystem.Instance, directory) : null;
        }
        catch (CorruptFileException error)
        {
            throw new CommandException(error.Message);
        }
    }

    private BrokerOptions Load(ParseResult arguments)
    {
        var file = CommonOptions.Required(arguments, config);
        var sources = new SettingSources { Environment = Environment.GetEnvironmentVariables() };
        try
        {
            var isHocon = file.EndsWith(".conf", StringComparison.OrdinalIgnoreCase);
            return OptionsLoader.Load(isHocon ? sources with { ConfigFile = file } : sources with { PropertiesFile = file }).Options;
        }
        catch (OptionsException error)
        {
            throw CommandException.Usage(error.Message);
        }
    }
}
