using System.CommandLine;
using System.Globalization;
using System.Text;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Diagnosis;

namespace ActorBroker.Cli.Settings;

/// <summary><c>configs</c>, with the options of kafka-configs.</summary>
internal sealed class ConfigsCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Show settings.");
    private readonly Option<bool> alter = CommonOptions.Flag("--alter", "Change settings.");
    private readonly Option<bool> all = CommonOptions.Flag("--all", "With --describe and --show: include default values.");
    private readonly Option<bool> lines = CommonOptions.Flag(
        "--lines", "With --describe: print one line per setting with all its sources, in the format of kafka-configs.");
    private readonly ConfigEntityOptions entities = new();
    private readonly Option<string?> addConfig = CommonOptions.Text(
        "--add-config", "k=v,k=[v,v]", "With --alter: the settings to apply. Durations and sizes may have units, such as 3d or 10GiB. "
        + "Enclose values that contain commas in square brackets.");
    private readonly Option<string?> addConfigFile = CommonOptions.Text(
        "--add-config-file", "file", "With --alter: a properties file with the settings to apply.");
    private readonly Option<string?> deleteConfig = CommonOptions.Text(
        "--delete-config", "k,k", "With --alter: the settings to reset to their defaults.");

    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly NodeDirectories node = new();

    private SettingsDiff Diff => field ??= new(context, node);

    private SettingsShow Show => field ??= new(context, node, access);

    private SettingsCheck Check => field ??= new(context, node);

    public static Command Build(CommandContext context)
    {
        var self = new ConfigsCommand(context);
        var command = new Command("configs", "Show and change the settings of topics, brokers, groups, users, clients and IP addresses.")
        {
            self.describe, self.alter, self.all, self.lines, self.addConfig, self.addConfigFile, self.deleteConfig, self.yes, self.access,
            self.json,
        };
        self.Diff.AddTo(command);
        self.Show.AddTo(command);
        self.Check.AddTo(command);
        self.node.AddTo(command);
        self.entities.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(Check.Flag) || arguments.GetValue(Show.Flag))
        {
            return CommonOptions.Single(arguments, describe, alter, Show.Flag, Check.Flag) == Check.Flag
                ? Check.Run(arguments, arguments.GetValue(json))
                : await Show.RunAsync(arguments, arguments.GetValue(all), arguments.GetValue(json), cancellation);
        }

        if (Diff.IsWanted(arguments))
        {
            await using var reader = access.Admin(arguments);
            return await Diff.RunAsync(reader, arguments, arguments.GetValue(json), cancellation);
        }

        var action = CommonOptions.Single(arguments, describe, alter);
        var entity = entities.Read(arguments);
        var (type, name) = (entity.Type, entity.Name);
        await using var admin = access.Admin(arguments);
        if (entity.SubjectTypes.Count > 0)
        {
            var subjects = new SubjectConfigs(context, admin, entity);
            await (action == describe ? subjects.DescribeAsync(arguments.GetValue(json), cancellation) : subjects.AlterAsync(Added(arguments), Deleted(arguments), cancellation));
            return ExitCode.Ok;
        }

        if (action == describe)
        {
            await DescribeAsync(admin, arguments, type, name, cancellation);
        }
        else
        {
            await AlterAsync(admin, arguments, type, name ?? throw CommandException.Usage("--alter needs --entity-name."), cancellation);
        }

        return ExitCode.Ok;
    }

    private IReadOnlyList<KeyValuePair<string, string>> Added(ParseResult arguments) =>
        (arguments.GetValue(addConfig), arguments.GetValue(addConfigFile)) switch
        {
            (null, { } file) => ReadFile(file),
            (var text, null) => ParseAssignments(text ?? ""),
            _ => throw CommandException.Usage("--add-config and --add-config-file cannot be used together."),
        };

    private List<KeyValuePair<string, string>> ReadFile(string path)
    {
        var values = new Dictionary<string, string>();
        foreach (var property in PropertiesFile.Read(path))
        {
            context.Warn(property.Pitfall is { } pitfall ? $"{property.Label}: {pitfall}" : null);
            values[property.Name] = property.Value;
        }

        return [.. values];
    }

    private string[] Deleted(ParseResult arguments) => (arguments.GetValue(deleteConfig) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private async Task DescribeAsync(KafkaAdmin admin, ParseResult arguments, ConfigResourceType type, string? name, CancellationToken cancellation)
    {
        var described = new List<ConfigDescription>();
        foreach (var description in await admin.DescribeConfigsAsync(await ResourcesAsync(admin, type, name, cancellation), cancellation: cancellation))
        {
            new OperationResult<ConfigResource>(description.Resource, description.Error, description.Message).ThrowIfFailed();
            var entries = description.Entries.Where(entry => arguments.GetValue(all) || IsDynamic(entry));
            described.Add(description with { Entries = [.. entries.OrderBy(static entry => entry.Name, StringComparer.Ordinal)] });
        }

        if (arguments.GetValue(json))
        {
            context.Json(described.Select(description => new
            {
                description.Resource.Type,
                description.Resource.Name,
                Configs = description.Entries.Select(entry => new { entry.Name, entry.Value, entry.Source, entry.IsReadOnly, entry.IsSensitive, entry.Synonyms }),
            }));
            return;
        }

        foreach (var description in described)
        {
            context.Line($"{(arguments.GetValue(all) ? "All" : "Dynamic")} configs for {Word(type)} {description.Resource.Name} are:");
            if (arguments.GetValue(lines))
            {
                foreach (var entry in description.Entries)
                {
                    context.Line($"  {entry.Name}={(entry.IsSensitive ? "null" : entry.Value)} sensitive={(entry.IsSensitive ? "true" : "false")} synonyms={{{string.Join(", ", entry.Synonyms.Select(static one => $"{one.Source.KafkaName()}:{one.Name}={one.Value}"))}}}");
                }
            }
            else if (description.Entries.Count > 0)
            {
                context.Table(
                    ["  NAME", "VALUE", "SOURCE"],
                    description.Entries.Select(entry => (string[])["  " + entry.Name, entry.IsSensitive ? "(hidden)" : entry.Value ?? "null", Source(entry.Source)]));
            }

            if (arguments.GetValue(all) && !arguments.GetValue(lines) && type == ConfigResourceType.Broker
                && int.TryParse(description.Resource.Name, CultureInfo.InvariantCulture, out var id)
                && await NodeSettingsReader.TryReadAsync(admin, id, cancellation) is [{ Settings: { } settings }])
            {
                context.Line($"Settings of node {id} that Kafka does not have:");
                SettingsShow.Print(context, [.. settings.Where(static setting => setting.KafkaName is null)]);
            }
        }
    }

    private async Task AlterAsync(KafkaAdmin admin, ParseResult arguments, ConfigResourceType type, string name, CancellationToken cancellation)
    {
        var changes = Added(arguments)
            .Select(static config => new ConfigChange(config.Key, ConfigOperation.Set, UnitOptions.SettingValue(config.Key, config.Value)))
            .Concat(Deleted(arguments).Select(static key => new ConfigChange(key, ConfigOperation.Delete))).ToArray();
        if (changes.Length == 0)
        {
            throw CommandException.Usage("--alter needs --add-config or --delete-config.");
        }

        var resource = new ConfigResource(type, name);
        var preview = new RetentionPreview(admin, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), cancellation);
        await context.WarnOfLossAsync(arguments.GetValue(yes), () => preview.DescribeAsync(resource, changes), cancellation);
        var result = await admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [resource] = changes }, cancellation: cancellation);
        result.Single().ThrowIfFailed();
        foreach (var change in changes.Where(static change => change.Operation == ConfigOperation.Set))
        {
            context.Warn(type == ConfigResourceType.Broker
                ? Model.Configs.InertConfigs.BrokerWarning(change.Name)
                : await TopicSettingWarnings.FindAsync(admin, change.Name, change.Value, cancellation));
        }

        var updated = name.Length == 0 ? $"default config for {Word(type)}s in the cluster" : $"config for {Word(type)} {name}";
        context.Done($"Completed updating {updated}.", new { Type = Word(type), Name = name });
    }

    /// <summary>Reads <c>k=v,k=[v,v]</c>.</summary>
    internal static IReadOnlyList<KeyValuePair<string, string>> ParseAssignments(string text)
    {
        var pieces = new List<string>();
        var piece = new StringBuilder();
        var depth = 0;
        foreach (var c in text)
        {
            depth += c == '[' ? 1 : c == ']' ? -1 : 0;
            if (c == ',' && depth == 0)
            {
                pieces.Add(piece.ToString());
                piece.Clear();
            }
            else if (c is not ('[' or ']'))
            {
                piece.Append(c);
            }
        }

        pieces.Add(piece.ToString());
        if (depth != 0)
        {
            throw CommandException.Usage("--add-config: a square bracket is not closed.");
        }

        return [.. pieces.Where(one => one.Trim().Length > 0).Select(one => CommonOptions.Assignment(one.Trim(), "--add-config"))];
    }

    private static async Task<IReadOnlyList<ConfigResource>> ResourcesAsync(KafkaAdmin admin, ConfigResourceType type, string? name, CancellationToken cancellation)
    {
        if (name is not null)
        {
            return [new ConfigResource(type, name)];
        }

        return type switch
        {
            ConfigResourceType.Topic => [.. (await admin.ListTopicsAsync(includeInternal: true, cancellation)).Select(topic => ConfigResource.Topic(topic.Name))],
            ConfigResourceType.BrokerLogger => [.. (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(broker => new ConfigResource(type, ConfigResource.Broker(broker.NodeId).Name))],
            ConfigResourceType.ClientMetrics => [.. (await admin.ListConfigResourcesAsync(type, cancellation)).Select(found => new ConfigResource(type, found))],
            ConfigResourceType.Broker => [.. (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(broker => ConfigResource.Broker(broker.NodeId))],
            _ => [.. (await admin.ListGroupsAsync(cancellation: cancellation)).Select(group => new ConfigResource(ConfigResourceType.Group, group.GroupId))],
        };
    }

    private static bool IsDynamic(ConfigEntry entry) =>
        entry.Source is not (ConfigSource.DefaultConfig or ConfigSource.StaticBrokerConfig or ConfigSource.Unknown);

    private static string Word(ConfigResourceType type) => type switch
    {
        ConfigResourceType.BrokerLogger => "broker-logger",
        ConfigResourceType.ClientMetrics => "client-metric",
        _ => type.ToString().ToLower(CultureInfo.InvariantCulture),
    };

    private static string Source(ConfigSource source) => source switch
    {
        ConfigSource.TopicConfig => "topic",
        ConfigSource.DynamicBrokerConfig => "broker (dynamic)",
        ConfigSource.DynamicDefaultBrokerConfig => "cluster (dynamic)",
        ConfigSource.StaticBrokerConfig => "broker (file)",
        ConfigSource.DefaultConfig => "default",
        ConfigSource.GroupConfig => "group",
        ConfigSource.ClientMetricsConfig => "client metrics",
        ConfigSource.DynamicBrokerLoggerConfig => "logger",
        _ => source.ToString(),
    };
}
