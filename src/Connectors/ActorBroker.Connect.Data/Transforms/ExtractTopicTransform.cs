namespace ActorBroker.Connect.Data.Transforms;

[FixedSetting("field.format", "PLAIN", Advice = "Move a nested field to the top level with Flatten.")]
internal sealed class ExtractTopicOptions
{
    [Setting("field", "The field or header that holds the topic. The default is the whole key or value.",
        Importance = SettingImportance.High)]
    public string Field { get; init; } = "";

    [Setting("skip.missing.or.null", "Whether a record without that data keeps its topic, rather than being an error.")]
    public bool SkipsMissing { get; init; }
}

/// <summary>Confluent's transform that takes a record's topic from its data.</summary>
internal abstract class ExtractTopicTransform(bool isKey) : DataTransform<ExtractTopicOptions>(isKey)
{
    public override ConnectRecord Apply(ConnectRecord record) => Find(record) switch
    {
        string topic => record with { Topic = topic },
        null when Options.SkipsMissing => record,
        null => throw new ConnectDataException(
            $"The record has no topic name in {(Options.Field is "" ? "its data" : Options.Field)}. "
            + "Set skip.missing.or.null=true to keep the topic of such records."),
        var other => throw new ConnectDataException($"ExtractTopic needs a string, but found {ConnectValues.Describe(other)}."),
    };

    protected virtual object? Find(ConnectRecord record) => Read(record).Value switch
    {
        var whole when whole is null || Options.Field is "" => whole,
        ConnectStruct fields => fields.Schema.IndexOf(Options.Field) is >= 0 and var index ? fields[index] : null,
        var other => RequireMap(other)[Options.Field],
    };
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

    protected override void Configure() => TransformSettings.Require(Options.Field.Length > 0, "field", "Set the header's name.");
}
