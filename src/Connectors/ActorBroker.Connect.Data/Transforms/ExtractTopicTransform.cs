using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Data.Transforms;

internal sealed class ExtractTopicOptions
{
    [Setting("field", "The field or header that holds the topic. The default is the whole key or value.",
        Importance = SettingImportance.High)]
    public string Field { get; init; } = "";

    [Setting("field.format", "Whether field is a name, or a JSONPath of names such as $.order.shop.", OneOf = ["PLAIN", "JSON_PATH", ""])]
    public string FieldFormat { get; init; } = "PLAIN";

    [Setting("skip.missing.or.null", "Whether a record without that data keeps its topic, rather than being an error.")]
    public bool SkipsMissing { get; init; }
}

/// <summary>Confluent's transform that takes a record's topic from its data.</summary>
internal abstract partial class ExtractTopicTransform(bool isKey) : DataTransform<ExtractTopicOptions>(isKey)
{
    private string[] path = [];

    protected bool IsPath => Options.FieldFormat.Equals("JSON_PATH", StringComparison.OrdinalIgnoreCase);

    public override ConnectRecord Apply(ConnectRecord record) => Find(record) switch
    {
        string topic => record with { Topic = topic },
        null when Options.SkipsMissing => record,
        null => throw new ConnectDataException(
            $"The record has no topic name in {(Options.Field is "" ? "its data" : Options.Field)}. "
            + "Set skip.missing.or.null=true to keep the topic of such records."),
        var other => throw new ConnectDataException($"ExtractTopic needs a string, but found {ConnectValues.Describe(other)}."),
    };

    protected virtual object? Find(ConnectRecord record)
    {
        var value = Read(record).Value;
        foreach (var name in path)
        {
            value = value switch
            {
                null => null,
                ConnectStruct fields => fields.Schema.IndexOf(name) is >= 0 and var index ? fields[index] : null,
                _ => RequireMap(value)[name],
            };
        }

        return value;
    }

    protected override void Configure()
    {
        if (IsPath && Options.Field.Length > 0)
        {
            var match = NamePath().Match(Options.Field);
            TransformSettings.Require(match.Success, "field", "A JSONPath can have only names, as in $.order.shop or $['order']['shop'].");
            path = [.. match.Groups["name"].Captures.Select(static name => name.Value)];
        }
        else if (Options.Field.Length > 0)
        {
            path = [Options.Field];
        }
    }

    [GeneratedRegex("""^\$(\.(?<name>[\w-]+)|\['(?<name>[^'\\]+)'\]|\["(?<name>[^"\\]+)"\])*\z""")]
    private static partial Regex NamePath();
}

[Plugin("io.confluent.connect.transforms.ExtractTopic$Key")]
internal sealed class ExtractTopicKey() : ExtractTopicTransform(isKey: true);

[Plugin("io.confluent.connect.transforms.ExtractTopic$Value")]
internal sealed class ExtractTopicValue() : ExtractTopicTransform(isKey: false);

[Plugin("io.confluent.connect.transforms.ExtractTopic$Header")]
internal sealed class ExtractTopicHeader() : ExtractTopicTransform(isKey: false)
{
    protected override object? Find(ConnectRecord record) =>
        record.Headers.Where(header => header.Name == Options.Field).Select(static header => header.Data.Value).LastOrDefault();

    protected override void Configure()
    {
        TransformSettings.Require(Options.Field.Length > 0, "field", "Set the header's name.");
        TransformSettings.Require(!IsPath, "field.format", "A header has no nested fields. Remove field.format.");
    }
}
