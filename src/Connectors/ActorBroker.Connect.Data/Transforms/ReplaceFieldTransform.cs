using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Data.Transforms;

internal sealed class ReplaceFieldOptions : NullReplacingOptions
{
    [Setting("include", "The fields to retain, by their original names. By default, all are retained."), VerbatimSetting]
    public IReadOnlyList<string> Include { get; init; } = [];

    [Setting("exclude", "The fields to remove, even if include lists them."), VerbatimSetting]
    public IReadOnlyList<string> Exclude { get; init; } = [];

    [Setting("renames", "A list of old:new pairs."), VerbatimSetting]
    public IReadOnlyList<string> Renames { get; init; } = [];

    [Setting("whitelist", "Obsolete and without effect, as in Kafka 4. Use include.", Importance = SettingImportance.Low)]
    [ObsoleteSetting("Rename it to include: since Kafka 4, whitelist removes no fields.")]
    public string? ObsoleteInclude { get; init; }

    [Setting("blacklist", "Obsolete and without effect, as in Kafka 4. Use exclude.", Importance = SettingImportance.Low)]
    [ObsoleteSetting("Rename it to exclude: since Kafka 4, blacklist removes no fields.")]
    public string? ObsoleteExclude { get; init; }
}

internal abstract partial class ReplaceFieldTransform(bool isKey) : DataTransform<ReplaceFieldOptions>(isKey)
{
    private readonly Dictionary<string, string> renames = [];
    private HashSet<string> included = [];
    private HashSet<string> excluded = [];
    private ConnectSchemaCache<StructProjection> projections = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        if (value is null)
        {
            return record;
        }

        if (schema is not null)
        {
            var input = RequireStruct(value);
            return Replace(record, projections.Get(input.Schema).Apply(input, Options.UseDefaults));
        }

        var map = RequireMap(value);
        var result = new ConnectMap(map.Count);
        foreach (var entry in map.Entries)
        {
            var name = entry.Key as string ?? throw new ConnectDataException("Cannot replace fields in a map whose keys are not strings.");
            if (IsRetained(name))
            {
                result[Rename(name)] = entry.Value;
            }
        }

        return Replace(record, result, map.Count);
    }

    protected override void Configure()
    {
        included = TransformSettings.Names("include", Options.Include, mayBeEmpty: true);
        excluded = TransformSettings.Names("exclude", Options.Exclude, mayBeEmpty: true);
        foreach (var pair in Options.Renames.Select(static entry => entry.TrimEnd(':').Split(':')))
        {
            TransformSettings.Require(pair.Length == 2, "renames", "Write each item as old:new.");
            renames[pair[0]] = pair[1];
        }

        if ((Options.ObsoleteInclude ?? Options.ObsoleteExclude) is not null)
        {
            LogObsoleteSetting(Context.Logger, Context.ConnectorName);
        }

        projections = new(Project);
    }

    [LoggerMessage(7620, LogLevel.Warning,
        "Connector {Connector} sets whitelist or blacklist on ReplaceField. As in Kafka 4, they remove no fields; use include or exclude")]
    private static partial void LogObsoleteSetting(ILogger logger, string connector);

    private bool IsRetained(string name) => !excluded.Contains(name) && (included.Count == 0 || included.Contains(name));

    private string Rename(string name) => renames.TryGetValue(name, out var renamed) ? renamed : name;

    private StructProjection Project(ConnectSchema original)
    {
        var retained = original.Fields.Where(field => IsRetained(field.Name)).ToList();
        var schema = ConnectSchema.Struct(retained.Select(field => field with { Name = Rename(field.Name) }));

        // As in Kafka, a field that already has the new name of a missing field is an error.
        var sources = retained.Select(field => renames.ContainsKey(field.Name)
            ? field.Name
            : renames.FirstOrDefault(pair => pair.Value == field.Name && original.IndexOf(pair.Key) < 0).Key ?? field.Name);
        return new(StructProjection.Annotate(schema, original), sources.Select(name => StructProjection.RequireField(original, name)));
    }
}

[Plugin("org.apache.kafka.connect.transforms.ReplaceField$Key")]
internal sealed class ReplaceFieldKey() : ReplaceFieldTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.ReplaceField$Value")]
internal sealed class ReplaceFieldValue() : ReplaceFieldTransform(isKey: false);
