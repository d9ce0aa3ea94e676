using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connect.Data.Transforms;

internal sealed class TimestampNowFieldOptions
{
    [Setting("fields", "The fields that get the current time.", Importance = SettingImportance.High)]
    public required IReadOnlyList<string> Fields { get; init; }
}

internal sealed class ExtractTimestampOptions
{
    [Setting("field.name", "The field with a timestamp, or with milliseconds since 1970.", Importance = SettingImportance.High)]
    public required string Field { get; init; }
}

/// <summary>Sets fields to the time at which the record is processed.</summary>
internal abstract class TimestampNowFieldTransform(bool isKey) : DataTransform<TimestampNowFieldOptions>(isKey)
{
    private ConnectSchemaCache<ConnectSchema> schemas = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (value, now) = (Read(record).Value, ConnectInstant.From(Context.Time.GetUtcNow()));
        if (value is ConnectStruct input)
        {
            var schema = schemas.Get(input.Schema);
            var values = schema.Fields.Select(field => Options.Fields.Contains(field.Name) ? now : input[field.Name]);
            return Replace(record, new ConnectStruct(schema, [.. values]));
        }

        if (value is null)
        {
            return record;
        }

        var map = RequireMap(value).Copy();
        foreach (var name in Options.Fields)
        {
            map[name] = now;
        }

        return Replace(record, new ConnectData(null, map));
    }

    protected override void Configure()
    {
        TransformSettings.Names("fields", Options.Fields);
        schemas = new(Extend);
    }

    /// <summary>A field of another type is replaced, and moves to the end.</summary>
    private ConnectSchema Extend(ConnectSchema schema)
    {
        var kept = schema.Fields.Where(field => !Options.Fields.Contains(field.Name) || field.Schema.Name == ConnectSchema.Timestamp.Name)
            .ToList();
        var added = Options.Fields.Except(kept.Select(static field => field.Name))
            .Select(static name => new ConnectField(name, ConnectSchema.Timestamp));
        var extended = StructProjection.Annotate(ConnectSchema.Struct([.. kept, .. added]), schema);
        return schema.IsOptional ? extended.Optional() : extended;
    }
}

[Plugin("com.github.jcustenborder.kafka.connect.transform.common.TimestampNowField$Key")]
internal sealed class TimestampNowFieldKey() : TimestampNowFieldTransform(isKey: true);

[Plugin("com.github.jcustenborder.kafka.connect.transform.common.TimestampNowField$Value")]
internal sealed class TimestampNowFieldValue() : TimestampNowFieldTransform(isKey: false);

/// <summary>Takes the record's timestamp from a field.</summary>
internal abstract class ExtractTimestampTransform(bool isKey) : DataTransform<ExtractTimestampOptions>(isKey)
{
    public override ConnectRecord Apply(ConnectRecord record)
    {
        var data = Read(record).Value;
        if (data is null)
        {
            return record;
        }

        var (schema, value) = data is ConnectStruct fields
            ? StructProjection.Field(fields, StructProjection.RequireField(fields.Schema, Options.Field), useDefaults: null)
            : new ConnectData(null, RequireMap(data)[Options.Field]);
        return record with
        {
            Timestamp = value switch
            {
                not null when LogicalTypes.KindOf(schema).HasDate() => LogicalTypes.ToMicros(schema!, value) / 1000,
                ConnectInstant instant => instant.Milliseconds,
                long milliseconds => milliseconds,
                _ => throw new ConnectDataException(
                    $"The field '{Options.Field}' must be a timestamp or an int64, but is {ConnectValues.Describe(value)}."),
            },
        };
    }
}

[Plugin("com.github.jcustenborder.kafka.connect.transform.common.ExtractTimestamp$Key")]
internal sealed class ExtractTimestampKey() : ExtractTimestampTransform(isKey: true);

[Plugin("com.github.jcustenborder.kafka.connect.transform.common.ExtractTimestamp$Value")]
internal sealed class ExtractTimestampValue() : ExtractTimestampTransform(isKey: false);
