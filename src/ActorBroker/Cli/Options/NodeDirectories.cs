using System.CommandLine;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;

namespace ActorBroker.Cli.Options;

/// <summary>The options that say which node on this machine is meant.</summary>
internal sealed class NodeDirectories
{
    private readonly Option<string?> dataDir = CommonOptions.Text("--data-dir", "directory", "A data directory of the node (storage.data-dirs).");
    private readonly Option<string[]> config = CommonOptions.Texts("--config", "file", "A HOCON file that the node is started with.");
    private readonly Option<string?> properties = CommonOptions.Text("--properties", "file", "The server.properties file that the node was started with.");

    public void AddTo(Command command)
    {
        command.Add(dataDir);
        command.Add(config);
        command.Add(properties);
    }

    /// <summary>Whether a node was named.</summary>
    public bool IsGiven(ParseResult arguments) => arguments.GetValue(dataDir) is not null || Files(arguments).Any();

    /// <summary>The files with the node's settings.</summary>
    public IEnumerable<string> Files(ParseResult arguments) =>
        arguments.GetRequiredValue(config).Append(arguments.GetValue(properties)).OfType<string>();

    /// <summary>The data directories of the node.</summary>
    public IReadOnlyList<string> Find(ParseResult arguments) => Load(arguments).Storage.DataDirs;

    public SettingSources Sources(ParseResult arguments) => new()
    {
        DataDir = arguments.GetValue(dataDir),
        ConfigFiles = arguments.GetRequiredValue(config),
        PropertiesFile = arguments.GetValue(properties),
        Environment = Environment.GetEnvironmentVariables(),
    };

    /// <summary>The settings that the node was started with, as far as the files tell them.</summary>
    public BrokerOptions Load(ParseResult arguments)
    {
        try
        {
            return OptionsLoader.Load(Sources(arguments)).Options;
        }
        catch (OptionsException error)
        {
            throw CommandException.Usage(error.Message);
        }
    }
}
