namespace ActorBroker.Connect.Data.Transforms;

internal sealed class DropHeadersOptions
{
    [Setting("headers", "The names of the headers to remove."), VerbatimSetting]
    public required IReadOnlyList<string> Headers { get; init; }
}

[Plugin("org.apache.kafka.connect.transforms.DropHeaders")]
internal sealed class DropHeadersTransform : Transform<DropHeadersOptions>
{
    private HashSet<string> names = [];

    public override ConnectRecord Apply(ConnectRecord record) =>
        record.Headers.Count == 0
            ? record
            : record with { Headers = record.Headers.Where(header => !names.Contains(header.Name)).ToArray() };

    protected override void Configure() => names = TransformSettings.Names("headers", Options.Headers);
}
