using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Transforms;

namespace ActorBroker.Connectors.Debezium.Transforms;

internal sealed class LogicalTableOptions
{
    [Setting("topic.regex", "A Java regular expression that the whole topic name must match.")]
    public required string TopicPattern { get; init; }

    [Setting("topic.replacement", "The new topic, in which $1 and ${name} are groups of the match.")]
    public required string TopicReplacement { get; init; }

    [Setting("key.enforce.uniqueness", "Whether the key gets a field that identifies the physical table.")]
    public bool ExtendsKey { get; init; } = true;

    [Setting("key.field.name", "The name of that field.")]
    public string KeyField { get; init; } = "__dbz__physicalTableIdentifier";

    [Setting("key.field.regex", "A Java regular expression for the original topic. Without a match, the field holds that topic.")]
    public string KeyPattern { get; init; } = "";

    [Setting("key.field.replacement", "The field's value, in which $1 and ${name} are groups of the match.")]
    public string KeyReplacement { get; init; } = "";

    [Setting("schema.name.adjustment.mode", "How the new schema names are made valid for Avro.", Importance = SettingImportance.Low)]
    public NameAdjustment SchemaNames { get; init; }

    [Setting("logical.table.cache.size", "The number of schemas to cache for each table.", Min = 1, Importance = SettingImportance.Low)]
    public int CacheSize { get; init; } = 16;
}

/// <summary>Sends the changes of several tables, such as shards, to one topic, with the same schema names and with distinct keys.</summary>
[Plugin("io.debezium.transforms.ByLogicalTableRouter", "io.debezium.transforms.ToLogicalTopicRouter")]
internal sealed class LogicalTableRouter : Transform<LogicalTableOptions>
{
    private TopicResultCache<TableRoute?> routes = null!;

    public override ConnectRecord Apply(ConnectRecord record) => routes.Get(record.Topic) is not { } route ? record : record with
    {
        Topic = route.Topic,
        Key = record.Key.Value switch
        {
            null => default(ConnectData),
            ConnectStruct key => new ConnectStruct(route.Keys.Get(key.Schema), [.. key.Values, .. route.AddedToKey]),
            _ when !Options.ExtendsKey => record.Key,
            _ => throw new ConnectDataException("The key is not a struct, so it cannot get a field. Set key.enforce.uniqueness=false."),
        },
        Value = ChangeEnvelope.Of(record) is { } envelope ? Rebind(envelope, route.Envelopes.Get(envelope.Schema)) : record.Value,
    };

    protected override void Configure()
    {
        var topics = JavaRegex.FromSetting("topic.regex", Options.TopicPattern);
        var tables = Options.KeyPattern.Length == 0 ? null : JavaRegex.FromSetting("key.field.regex", Options.KeyPattern);
        if (tables is not null && Options.KeyReplacement.Length == 0)
        {
            throw new PluginSettingsException("key.field.replacement", "key.field.regex requires key.field.replacement.");
        }

        routes = new(topic => topics.IsMatch(topic) ? Plan(topic, topics.ReplaceFirst(topic, Options.TopicReplacement), tables) : null);
    }

    private static bool IsRow(ConnectField field) => field is { Name: "before" or "after", Schema.Type: ConnectType.Struct };

    private static ConnectData Rebind(ConnectStruct envelope, ConnectSchema schema)
    {
        var values = envelope.Values.ToArray();
        for (var i = 0; i < values.Length; i++)
        {
            if (values[i] is ConnectStruct row && IsRow(schema.Fields[i]))
            {
                values[i] = new ConnectStruct(schema.Fields[i].Schema, row.Values.ToArray());
            }
        }

        return new ConnectStruct(schema, values);
    }

    private TableRoute? Plan(string original, string topic, JavaRegex? tables)
    {
        if (topic.Length == 0)
        {
            Context.Logger.RouteIsEmpty(original);
            return null;
        }

        var table = tables?.IsMatch(original) == true ? tables.ReplaceFirst(original, Options.KeyReplacement) : original;
        ConnectField[] added = Options.ExtendsKey ? [new(Options.KeyField, ConnectSchema.String)] : [];
        return new(
            topic,
            Options.ExtendsKey ? [table] : [],
            new(key => Rename(key, ".Key", [.. key.Fields, .. added]), Options.CacheSize),
            new(envelope => Rename(envelope, ChangeEnvelope.Suffix, envelope.Fields.Select(RenameRow)), Options.CacheSize));

        ConnectField RenameRow(ConnectField field) =>
            IsRow(field) ? field with { Schema = Rename(field.Schema, ".Value", field.Schema.Fields) } : field;

        ConnectSchema Rename(ConnectSchema schema, string suffix, IEnumerable<ConnectField> fields) => ConnectSchema.Struct(fields) with
        {
            Name = Options.SchemaNames.AdjustSchema(topic + suffix),
            IsOptional = schema.IsOptional,
            Version = schema.Version,
            Doc = schema.Doc,
            Parameters = schema.Parameters,
        };
    }

    private sealed record TableRoute(
        string Topic, object?[] AddedToKey, ConnectSchemaCache<ConnectSchema> Keys, ConnectSchemaCache<ConnectSchema> Envelopes);
}
