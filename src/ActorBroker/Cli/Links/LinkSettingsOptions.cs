using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Hocon;

namespace ActorBroker.Cli.Links;

/// <summary>The options that define a cluster link.</summary>
internal sealed class LinkSettingsOptions
{
    private readonly Option<string?> groups = CommonOptions.Text(
        "--groups", "regex", "The groups whose offsets are copied; empty for none. Default: all.");
    private readonly Option<string?> prefix = CommonOptions.Text("--prefix", "text", "A prefix for the names of the mirror topics.");
    private readonly Option<bool?> syncAcls = new("--sync-acls") { Description = "Copy ACLs too. Use --sync-acls false to stop." };
    private readonly Option<string?> bandwidth = CommonOptions.Text(
        "--bandwidth", "bytes/s", "The link's bandwidth limit, such as 50MB; 0 for none. Default: 0.");
    private readonly Option<string?> file = CommonOptions.Text(
        "--source-config", "file", "A properties file with Kafka client settings for TLS and authentication at the source.");
    private readonly Option<string[]> properties = CommonOptions.Texts(
        "--source-property", "name=value", "A client setting for the source, which overrides --source-config.");

    public Option<string?> Source { get; } = CommonOptions.Text(
        "--source", "host:port", "The source cluster's brokers, separated by commas. Default: bootstrap.servers in --source-config.");

    public Option<string?> Topics { get; } = CommonOptions.Text(
        "--topics", "regex", "With --create and --alter: the source topics to mirror. Otherwise: the link's topics to act on.");

    public Option<string[]> Removals { get; } = CommonOptions.Texts(
        "--delete-source-property", "name", "With --alter: a client setting to remove.");

    public Option[] All => [Source, Topics, groups, prefix, syncAcls, bandwidth, file, properties];

    /// <summary>Returns the settings that the command line specifies. A null value removes a setting.</summary>
    public Dictionary<string, string?> Read(ParseResult arguments, CommandContext context)
    {
        var read = ClientPropertiesFile.Read(
            arguments.GetValue(file), arguments.GetRequiredValue(properties).Select(Parse), new HashSet<string>(), properties.Name);
        read.Warnings.ForEach(context.Warn);
        var settings = arguments.GetRequiredValue(Removals).Distinct().ToDictionary(static name => name, static string? (_) => null);
        foreach (var (name, value) in SourceProperties.Of(read))
        {
            Set(name, value);
        }

        Set(ClusterLinkKeys.Source, arguments.GetValue(Source));
        Set(ClusterLinkKeys.Topics, arguments.GetValue(Topics));
        Set(ClusterLinkKeys.Groups, arguments.GetValue(groups));
        Set(ClusterLinkKeys.Prefix, arguments.GetValue(prefix));
        Set(ClusterLinkKeys.SyncAcls, arguments.GetValue(syncAcls) switch { true => "true", false => "false", null => null });
        Set(ClusterLinkKeys.MaxBytesPerSecond, arguments.GetValue(bandwidth) is { } rate ? BytesPerSecond(rate) : null);
        return settings;

        void Set(string name, string? value)
        {
            if (value is not null)
            {
                settings[name] = value;
            }
        }
    }

    // The error does not quote the text, which may be a password.
    private Property Parse(string text) => text.Split('=', 2) is [{ Length: > 0 } name, var value]
        && name.Trim().All(static character => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-')
        ? new(name.Trim(), value, ClientPropertiesFile.NoLine)
        : throw CommandException.Usage($"{properties.Name}: expected name=value.");

    private string BytesPerSecond(string text) =>
        HoconUnits.TryBytes(text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text, out var bytes) && bytes >= 0
            ? bytes.ToString(CultureInfo.InvariantCulture)
            : throw CommandException.Usage($"{bandwidth.Name}: expected bytes per second, such as 500000, 50MB or 1GiB, found \"{text}\".");
}
