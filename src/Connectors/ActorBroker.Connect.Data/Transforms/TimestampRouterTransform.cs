namespace ActorBroker.Connect.Data.Transforms;

internal sealed class TimestampRouterOptions
{
    [Setting("topic.format", "The new topic name, with the placeholders ${topic} and ${timestamp}.", Importance = SettingImportance.High)]
    public string TopicFormat { get; init; } = "${topic}-${timestamp}";

    [Setting("timestamp.format", "The SimpleDateFormat pattern for ${timestamp}, in UTC.", Importance = SettingImportance.High)]
    public string TimestampFormat { get; init; } = "yyyyMMdd";
}

[Plugin("org.apache.kafka.connect.transforms.TimestampRouter")]
internal sealed class TimestampRouterTransform : Transform<TimestampRouterOptions>
{
    private TopicResultCache<string> templates = null!;
    private JavaDateFormat? format;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var timestamp = record.Timestamp ?? throw new ConnectDataException("TimestampRouter needs a record with a timestamp.");
        try
        {
            // As in Kafka, an invalid format fails at the first record.
            format ??= new(Options.TimestampFormat);
        }
        catch (ArgumentException error)
        {
            throw new ConnectDataException($"Invalid timestamp.format: {error.Message}");
        }

        return record with { Topic = templates.Get(record.Topic).Replace("${timestamp}", format.Format(timestamp)) };
    }

    protected override void Configure() => templates = new(topic => Options.TopicFormat.Replace("${topic}", topic));
}
