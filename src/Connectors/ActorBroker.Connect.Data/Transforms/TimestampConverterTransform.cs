namespace ActorBroker.Connect.Data.Transforms;

internal sealed class TimestampConverterOptions : NullReplacingOptions
{
    [Setting("target.type", "The type to convert to.", OneOf = ["string", "unix", "Date", "Time", "Timestamp"]), VerbatimSetting]
    public required string Target { get; init; }

    [Setting("field", "The field to convert. By default, the whole key or value is converted.", Importance = SettingImportance.High)]
    public string Field { get; init; } = "";

    [Setting("format", "The SimpleDateFormat pattern with which strings are read and written, in UTC.")]
    public string Format { get; init; } = "";

    [Setting("unix.precision", "The unit of int64 timestamps.", OneOf = ["nanoseconds", "microseconds", "milliseconds", "seconds"])]
    [VerbatimSetting]
    public string Precision { get; init; } = "milliseconds";
}

internal abstract class TimestampConverterTransform(bool isKey) : DataTransform<TimestampConverterOptions>(isKey)
{
    private const long MillisecondNs = 1_000_000;

    private JavaDateFormat? format;
    private long unitNs;
    private ConnectSchema target = null!;
    private ConnectSchemaCache<(StructProjection Projection, int Index)> plans = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var data = Read(record);
        if (Options.Field.Length == 0 || data is (null, null))
        {
            return Replace(record, new ConnectData(data.Schema is null ? null : TargetFor(data.Schema), Convert(data)));
        }

        if (data is { Schema.Type: ConnectType.Struct, Value: null })
        {
            return Replace(record, new ConnectData(plans.Get(data.Schema).Projection.Schema, null));
        }

        if (data.Schema is not null)
        {
            var input = RequireStruct(data.Value);
            return Replace(record, ConvertField(input, plans.Get(input.Schema)));
        }

        var map = RequireMap(data.Value).Copy();
        var capacity = JavaHashOrder.CapacityOfCopy(map);
        map[Options.Field] = Convert(new(null, map[Options.Field]));
        return Replace(record, map, capacity);
    }

    protected override void Configure()
    {
        try
        {
            format = Options.Format.Length == 0 ? null : new(Options.Format);
        }
        catch (ArgumentException error)
        {
            throw new PluginSettingsException("format", error.Message);
        }

        unitNs = Options.Precision switch { "seconds" => 1_000_000_000, "milliseconds" => MillisecondNs, "microseconds" => 1000, _ => 1 };
        target = Options.Target switch
        {
            "string" when format is null => throw new PluginSettingsException("format", "Set a format to convert to strings."),
            "string" => ConnectSchema.String,
            "unix" => ConnectSchema.Int64,
            "Date" => ConnectSchema.Date,
            "Time" => ConnectSchema.Time,
            _ => ConnectSchema.Timestamp,
        };
        plans = new(Plan);
    }

    private static long ChangeUnit(long value, long fromNs, long toNs) =>
        fromNs > toNs ? long.CreateSaturating(Math.BigMul(value, fromNs / toNs)) : value / (toNs / fromNs);

    private static ConnectDataException Unsupported(string found) =>
        new($"TimestampConverter needs a string, int64, Date, Time or Timestamp, but found {found}. Cast it first.");

    private ConnectSchema TargetFor(ConnectSchema schema) => schema.IsOptional ? target.Optional() : target;

    private (StructProjection, int) Plan(ConnectSchema original)
    {
        var index = original.IndexOf(Options.Field);
        var fields = original.Fields.Select((field, i) => i == index ? field with { Schema = TargetFor(field.Schema) } : field);
        var sources = original.Fields.Select((_, i) => i == index ? StructProjection.Computed : i);
        var schema = StructProjection.Annotate(ConnectSchema.Struct(fields), original) with { IsOptional = original.IsOptional };
        var fallback = original.Default is ConnectStruct value ? ConvertField(value, (new(schema, sources), index)) : null;
        return (new(schema with { Default = fallback }, sources), index);
    }

    private ConnectStruct ConvertField(ConnectStruct input, (StructProjection Projection, int Index) plan)
    {
        var result = plan.Projection.Apply(input, Options.UseDefaults);
        if (plan.Index >= 0)
        {
            result[plan.Index] = Convert(StructProjection.Field(input, plan.Index, Options.UseDefaults));
        }

        return result;
    }

    private object? Convert(ConnectData data) => data switch
    {
        ({ LogicalType: ConnectLogicalType.None or ConnectLogicalType.Decimal, Type: not (ConnectType.String or ConnectType.Int64) }, _) =>
            throw Unsupported($"the schema {data.Schema}"),
        (_, null) => null,
        (_, ConnectInstant instant) => ToTarget(instant.Milliseconds),
        (_, long number) => ToTarget(ChangeUnit(number, unitNs, MillisecondNs)),
        (_, string text) => ToTarget(format?.Parse(text) ?? throw new ConnectDataException("Set a format to convert from strings.")),
        _ => throw Unsupported(ConnectValues.Describe(data.Value)),
    };

    private object ToTarget(long ms) => target.LogicalType switch
    {
        ConnectLogicalType.Timestamp => new ConnectInstant(ms),
        ConnectLogicalType.Date => new ConnectInstant(ms - JavaCalendar.FloorMod(ms, ConnectInstant.DayMs)),
        ConnectLogicalType.Time => new ConnectInstant(JavaCalendar.FloorMod(ms, ConnectInstant.DayMs)),
        _ => target.Type == ConnectType.String ? format!.Format(ms) : ChangeUnit(ms, MillisecondNs, unitNs),
    };
}

[Plugin("org.apache.kafka.connect.transforms.TimestampConverter$Key")]
internal sealed class TimestampConverterKey() : TimestampConverterTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.TimestampConverter$Value")]
internal sealed class TimestampConverterValue() : TimestampConverterTransform(isKey: false);
