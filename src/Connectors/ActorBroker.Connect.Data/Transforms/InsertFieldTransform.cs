namespace ActorBroker.Connect.Data.Transforms;

internal sealed class InsertFieldOptions : NullReplacingOptions
{
    private const string Suffix = " It is optional unless the name ends with '!'.";

    [Setting("topic.field", "The field for the record's topic." + Suffix)]
    public string? Topic { get; init; }

    [Setting("partition.field", "The field for the record's partition." + Suffix)]
    public string? Partition { get; init; }

    [Setting("offset.field", "The field for the offset of a sink record." + Suffix)]
    public string? Offset { get; init; }

    [Setting("timestamp.field", "The field for the record's timestamp." + Suffix)]
    public string? Timestamp { get; init; }

    [Setting("static.field", "The field for static.value." + Suffix)]
    public string? Static { get; init; }

    [Setting("static.value", "The string to put in static.field.")]
    public string? StaticValue { get; init; }
}

internal abstract class InsertFieldTransform(bool isKey) : DataTransform<InsertFieldOptions>(isKey)
{
    private readonly List<(ConnectField Field, Func<ConnectRecord, object?> Get)> insertions = [];
    private ConnectSchemaCache<StructProjection> projections = null!;

    public override ConnectRecord Apply(ConnectRecord record) => Read(record) switch
    {
        (_, null) => record,
        (null, var value) => Insert(record, RequireMap(value)),
        (_, var value) => Insert(record, RequireStruct(value)),
    };

    protected override void Configure()
    {
        var text = Options.StaticValue;
        Add(Options.Topic, ConnectSchema.String, static record => record.Topic);
        Add(Options.Partition, ConnectSchema.Int32, static record => record.Partition);
        Add(Options.Offset, ConnectSchema.Int64, static record =>
            record.Offset ?? throw new ConnectDataException("A source record has no offset. Use offset.field only in a sink."));
        Add(Options.Timestamp, ConnectSchema.Timestamp, record =>
            record.Timestamp is { } ms && Read(record).Schema is not null ? new ConnectInstant(ms) : record.Timestamp);
        Add(Options.Static, ConnectSchema.String, _ => text);
        TransformSettings.Require(
            insertions.Count > 0, "static.field", "Set topic.field, partition.field, offset.field, timestamp.field or static.field.");
        TransformSettings.Require(Options.Static is null || text is not null, "static.value", "Set a value for static.field.");

        var added = insertions.ConvertAll(static insertion => insertion.Field);
        projections = new(schema =>
            StructProjection.ByName(StructProjection.Annotate(ConnectSchema.Struct([.. schema.Fields, .. added]), schema), schema));
    }

    private void Add(string? spec, ConnectSchema schema, Func<ConnectRecord, object?> get)
    {
        if (spec is not null)
        {
            insertions.Add((new(spec is [.., '!' or '?'] ? spec[..^1] : spec, spec.EndsWith('!') ? schema : schema.Optional()), get));
        }
    }

    private ConnectRecord Insert(ConnectRecord record, ConnectMap input)
    {
        var result = input.Copy();
        foreach (var (field, get) in insertions)
        {
            if (get(record) is { } value)
            {
                result[field.Name] = value;
            }
        }

        return Replace(record, result, JavaHashOrder.CapacityOfCopy(input));
    }

    private ConnectRecord Insert(ConnectRecord record, ConnectStruct input)
    {
        var result = projections.Get(input.Schema).Apply(input, Options.UseDefaults);
        for (var i = 0; i < insertions.Count; i++)
        {
            if (insertions[i].Get(record) is { } value)
            {
                result[input.Values.Length + i] = value;
            }
        }

        return Replace(record, result);
    }
}

[Plugin("org.apache.kafka.connect.transforms.InsertField$Key")]
internal sealed class InsertFieldKey() : InsertFieldTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.InsertField$Value")]
internal sealed class InsertFieldValue() : InsertFieldTransform(isKey: false);
