namespace ActorBroker.Connect.Data.Transforms;

[Plugin("org.apache.kafka.connect.transforms.predicates.RecordIsTombstone")]
internal sealed class RecordIsTombstonePredicate : RecordPredicate<object>
{
    public override bool Test(ConnectRecord record) => record.Value.Value is null;
}

internal sealed class HasHeaderKeyOptions
{
    [Setting("name", "The name of a header that the record must have.")]
    public required string Name { get; init; }
}

[Plugin("org.apache.kafka.connect.transforms.predicates.HasHeaderKey")]
internal sealed class HasHeaderKeyPredicate : RecordPredicate<HasHeaderKeyOptions>
{
    public override bool Test(ConnectRecord record) =>
        record.Headers.Count > 0 && record.Headers.Any(header => header.Name == Options.Name);

    protected override void Configure() => TransformSettings.Require(Options.Name.Length > 0, "name", "The name must not be empty.");
}

internal sealed class TopicNameMatchesOptions
{
    [Setting("pattern", "A Java regular expression that the whole topic name must match.")]
    public required string Pattern { get; init; }
}

[Plugin("org.apache.kafka.connect.transforms.predicates.TopicNameMatches")]
internal sealed class TopicNameMatchesPredicate : RecordPredicate<TopicNameMatchesOptions>
{
    private TopicResultCache<bool> matches = null!;

    public override bool Test(ConnectRecord record) => record.Topic is not null && matches.Get(record.Topic);

    protected override void Configure()
    {
        TransformSettings.Require(Options.Pattern.Length > 0, "pattern", "The pattern must not be empty.");
        matches = new(JavaRegex.FromSetting("pattern", Options.Pattern).IsMatch);
    }
}
