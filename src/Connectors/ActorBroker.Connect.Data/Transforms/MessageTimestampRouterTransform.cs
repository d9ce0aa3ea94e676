using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connect.Data.Transforms;

internal sealed class MessageTimestampRouterOptions
{
    [Setting("message.timestamp.keys", "The value's fields that may hold the timestamp. The first that is not null is used.")]
    public required IReadOnlyList<string> Fields { get; init; }

    [Setting("message.timestamp.format", "The date pattern of a field with text. The default is an ISO 8601 date, with or without a time.")]
    public string FieldFormat { get; init; } = "";

    [Setting("topic.format", "The new topic name, with the placeholders ${topic} and ${timestamp}.", Importance = SettingImportance.High)]
    public string TopicFormat { get; init; } = "${topic}-${timestamp}";

    [Setting("topic.timestamp.format", "The date pattern for ${timestamp}, in UTC.", Importance = SettingImportance.High)]
    public string TimestampFormat { get; init; } = "yyyy.MM.dd";
}

/// <summary>Confluent's transform that puts a timestamp from the value into the topic name.</summary>
[Plugin("io.confluent.connect.transforms.MessageTimestampRouter")]
internal sealed partial class MessageTimestampRouterTransform() : DataTransform<MessageTimestampRouterOptions>(isKey: false)
{
    private static readonly string[] IsoFormats = ["yyyy-MM-dd'T'HH:mm:ssK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-ddK"];

    private TopicResultCache<string> templates = null!;
    private JavaDateFormat output = null!;
    private JavaDateFormat? input;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        foreach (var name in Options.Fields)
        {
            var (schema, value) = record.Value.Value is not ConnectStruct fields
                ? new ConnectData(null, RequireMap(record.Value.Value)[name])
                : fields.Schema.IndexOf(name) is >= 0 and var index ? StructProjection.Field(fields, index, useDefaults: true)
                : default;
            if (value is not null)
            {
                var timestamp = output.Format(ToMilliseconds(name, schema, value));
                return record with { Topic = templates.Get(record.Topic).Replace("${timestamp}", timestamp) };
            }
        }

        throw new ConnectDataException($"The value has no timestamp in {string.Join(" or ", Options.Fields)}.");
    }

    protected override void Configure()
    {
        TransformSettings.Names("message.timestamp.keys", Options.Fields);
        templates = new(topic => Options.TopicFormat.Replace("${topic}", topic));
        output = Compile("topic.timestamp.format", Options.TimestampFormat);
        input = Options.FieldFormat is "" ? null : Compile("message.timestamp.format", Options.FieldFormat);
    }

    private static JavaDateFormat Compile(string setting, string pattern)
    {
        try
        {
            return JavaDateFormat.OfDateTimeFormatter(pattern);
        }
        catch (ArgumentException error)
        {
            throw new PluginSettingsException(setting, error.Message);
        }
    }

    /// <summary>Ignores the fraction of a second, which can have more digits than .NET parses.</summary>
    private static long? ParseIso(string text) => DateTimeOffset.TryParseExact(
        Fraction().Replace(text, ""), IsoFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        ? time.ToUnixTimeMilliseconds()
        : null;

    [GeneratedRegex(@"\.[0-9]{1,9}")]
    private static partial Regex Fraction();

    private long ToMilliseconds(string name, ConnectSchema? schema, object value) => value switch
    {
        _ when schema is not null && LogicalTypes.KindOf(schema) is LogicalKind.Date or LogicalKind.LocalTimestamp or LogicalKind.Instant =>
            (long)Math.Floor(LogicalTypes.ToMicros(schema, value) / 1000m),
        long milliseconds => milliseconds,
        string text when input?.TryParse(text, out var parsed) == true => parsed,
        string text when input is null && ParseIso(text) is { } time => time,
        _ => throw new ConnectDataException($"The field {name} does not hold a timestamp. Check message.timestamp.format."),
    };
}
