namespace ActorBroker.Connect.Data.Transforms;

internal sealed class RegexRouterOptions
{
    [Setting("regex", "A Java regular expression that the whole topic name must match.")]
    public required string Pattern
    {
        get;
        init
        {
            // Checked here, so that validation reports it together with a missing replacement.
            _ = JavaRegex.FromSetting("regex", value);
            field = value;
        }
    }

    [Setting("replacement", "The new topic name, in which $1 and ${name} are groups of the match.")]
    public required string Replacement { get; init; }
}

[Plugin("org.apache.kafka.connect.transforms.RegexRouter")]
internal sealed class RegexRouterTransform : Transform<RegexRouterOptions>
{
    private TopicResultCache<string?> routes = null!;

    public override ConnectRecord Apply(ConnectRecord record) =>
        routes.Get(record.Topic) is { } topic ? record with { Topic = topic } : record;

    protected override void Configure()
    {
        var regex = JavaRegex.FromSetting("regex", Options.Pattern);
        routes = new(topic => regex.IsMatch(topic) ? regex.ReplaceFirst(topic, Options.Replacement) : null);
    }
}
