using System.Globalization;
using System.Text.Json;
using ActorBroker.Azure.Administration.Settings;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Emulator;

/// <summary>An entity or an event hub in Config.json.</summary>
/// <param name="Kind">The kind in lower case: queue, topic, subscription or hub.</param>
internal abstract record EmulatorItem(string Kind, string Name);

/// <param name="Settings">The settings that the file specifies, as <see cref="EntitySettings"/> writes them.</param>
/// <param name="Rules">Null if the file lists none.</param>
internal sealed record EmulatorEntity(BusEntity Entity, List<(string Name, string Text)> Settings, IReadOnlyList<BusRule>? Rules)
    : EmulatorItem(Entity.Kind.ToString().ToLowerInvariant(), Entity.Path);

internal sealed record EmulatorHub(string Name, int Partitions) : EmulatorItem("hub", Name);

/// <summary>An item that cannot be imported. The file's other items can.</summary>
internal sealed record InvalidItem(string Kind, string Name, string Reason) : EmulatorItem(Kind, Name);

/// <summary>Reads the Config.json of Microsoft's emulators for Service Bus and Event Hubs, or a file of <see cref="GridConfig"/>.</summary>
internal sealed class EmulatorConfig(EntitySettings settings, long nowMs)
{
    private const int MaxItems = 10_000;

    /// <summary>Gets the places of the fields that have no effect, and are accepted nevertheless.</summary>
    public List<string> Unused { get; } = [];

    /// <summary>Returns the items of all namespaces, in the order of the file.</summary>
    /// <exception cref="QueueException">The file is malformed, or is not such a configuration.</exception>
    public List<EmulatorItem> Read(ReadOnlyMemory<byte> file)
    {
        var root = ConfigValue.Parse(file);
        HashSet<(bool IsHub, string Name)> seen = [];
        var items = (GridConfig.Recognizes(root) ? new GridConfig(Unused).Read(root) : ReadNamespaces(root)).Take(MaxItems + 1)
            .Select(item => seen.Add((item.Kind == "hub", item.Name.ToLowerInvariant()))
                ? item
                : new InvalidItem(item.Kind, item.Name, "The name appears twice. Names ignore case, and all namespaces are merged."))
            .ToList();
        return items.Count <= MaxItems ? items : throw root.Error($"a file can have at most {MaxItems} entities");
    }

    private IEnumerable<EmulatorItem> ReadNamespaces(ConfigValue root)
    {
        var config = root["UserConfig"].WithOnly("Namespaces", "NamespaceConfig", "Logging", "LoggingConfig");
        if (config["Namespaces"].IsMissing && config["NamespaceConfig"].IsMissing)
        {
            throw config.Error("expected Namespaces for Service Bus, or NamespaceConfig for Event Hubs");
        }

        var entities = config["Namespaces"].Items.Select(static space => space.WithOnly("Name", "Queues", "Topics"))
            .SelectMany(space => space["Queues"].Items.Select(ReadQueue).Concat(space["Topics"].Items.SelectMany(ReadTopic)));
        var hubs = config["NamespaceConfig"].Items.SelectMany(static space => space.WithOnly("Type", "Name", "Entities")["Entities"].Items);
        return entities.Concat(hubs.Select(ReadHub));
    }

    public static EmulatorItem Try(string kind, string name, Func<EmulatorItem> read)
    {
        try
        {
            return read();
        }
        catch (QueueException error)
        {
            return new InvalidItem(kind, name, error.Message);
        }
    }

    /// <summary>Any consumer group can read a hub without being created.</summary>
    private static EmulatorItem ReadHub(ConfigValue hub) => Try("hub", hub["Name"].Text, () =>
        hub.WithOnly("Name", "PartitionCount", "ConsumerGroups")["PartitionCount"] is var count
        && int.TryParse(count.Text, CultureInfo.InvariantCulture, out var partitions) && partitions > 0
            ? new EmulatorHub(hub["Name"].Text, partitions)
            : throw count.Error("expected a whole number of at least 1"));

    private static SqlText ReadSql(ConfigValue sql) =>
        new(sql.WithOnly("SqlExpression", "CompatibilityLevel", "RequiresPreprocessing")["SqlExpression"].Text, FieldTable.Empty);

    private static CorrelationMatch ReadCorrelation(ConfigValue filter) =>
        filter.Fields.Where(static field => !field.Name.Equals("Properties", StringComparison.OrdinalIgnoreCase)).Aggregate(
            new CorrelationMatch(
                new([.. filter["Properties"].Fields.Select(static one => KeyValuePair.Create(one.Name, ReadValue(one.Value)))])),
            static (match, field) => CorrelationFields.Write(match, field.Name, field.Value.Text));

    public static object? ReadValue(ConfigValue value) => value.Element.ValueKind switch
    {
        JsonValueKind.True or JsonValueKind.False => value.Element.GetBoolean(),
        JsonValueKind.Number when value.Element.TryGetInt32(out var small) => small,
        JsonValueKind.Number when value.Element.TryGetInt64(out var large) => large,
        JsonValueKind.Number => value.Element.GetDouble(),
        _ => value.Text,
    };

    private EmulatorItem ReadQueue(ConfigValue queue) => ReadEntity(BusKind.Queue, queue["Name"].Text, queue, "Name", "Properties");

    private IEnumerable<EmulatorItem> ReadTopic(ConfigValue topic) => topic["Subscriptions"].Items
        .Select(subscription => ReadEntity(
            BusKind.Subscription, $"{topic["Name"].Text}{BusEntity.SubscriptionInfix}{subscription["Name"].Text}", subscription,
            "Name", "Properties", "Rules"))
        .Prepend(ReadEntity(BusKind.Topic, topic["Name"].Text, topic, "Name", "Properties", "Subscriptions"));

    private EmulatorItem ReadEntity(BusKind kind, string path, ConfigValue value, params string[] fields) =>
        Try(kind.ToString().ToLowerInvariant(), path, () =>
        {
            var given = value.WithOnly(fields)["Properties"].Fields.ConvertAll(static field => (field.Name, field.Value.Text));
            var rules = value["Rules"].Items.Select(ReadRule).ToList();
            var entity = new BusEntity(kind, path)
            {
                Rules = rules is [] && kind == BusKind.Subscription ? [BusRule.Default with { CreatedMs = nowMs }] : rules,
            };
            return new EmulatorEntity(settings.Write(entity, given), given, rules is [] ? null : rules);
        });

    private BusRule ReadRule(ConfigValue value)
    {
        var properties = value.WithOnly("Name", "Properties")["Properties"]
            .WithOnly("FilterType", "CorrelationFilter", "SqlFilter", "Action");
        var (type, sql, correlation) = (properties["FilterType"], properties["SqlFilter"], properties["CorrelationFilter"]);
        var action = properties["Action"];
        var rule = new BusRule(value["Name"].Text) { Action = action.IsMissing ? null : ReadSql(action), CreatedMs = nowMs };
        return (type.Text.ToLowerInvariant(), sql.Fields.Count > 0, correlation.Fields.Count > 0) switch
        {
            ("sql", true, false) => rule with { Sql = ReadSql(sql) },
            ("correlation", false, true) => rule with { Correlation = ReadCorrelation(correlation) },
            _ => throw type.Error("expected Sql with only an SqlFilter, or Correlation with only a CorrelationFilter"),
        };
    }
}
