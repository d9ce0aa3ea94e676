using System.CommandLine;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Records;

/// <summary>Accepts the formatter that Kafka's console consumers use anyway, which many scripts name.</summary>
internal static class FormatterOption
{
    private const string Default = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";

    public static Option<string?> Create() => CommonOptions.Text("--formatter", "class", $"Only Kafka's default, {Default}.");

    /// <exception cref="CommandException">It names another class.</exception>
    public static void Check(string? name)
    {
        if (name?.EndsWith(".GroupMetadataManager", StringComparison.Ordinal) == true)
        {
            throw CommandException.Usage("--formatter: the shell has removed the name's part from $ on. Put the name in single quotes.");
        }

        if (name is not (null or Default or "kafka.tools.DefaultMessageFormatter"))
        {
            throw CommandException.Usage(
                "--formatter: Java classes cannot be loaded. Use --formatter-property or --json, --value-format for schemas, "
                + "and actorbroker dump-log for internal topics.");
        }
    }
}
