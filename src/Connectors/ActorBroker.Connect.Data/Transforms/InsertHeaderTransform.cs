namespace ActorBroker.Connect.Data.Transforms;

internal sealed class InsertHeaderOptions
{
    [Setting("header", "The name of the header to append.")]
    public required string Name { get; init; }

    [Setting("value.literal", "The header's value. Its type is guessed, as by SimpleHeaderConverter.")]
    public required string Literal { get; init; }
}

[Plugin("org.apache.kafka.connect.transforms.InsertHeader")]
internal sealed class InsertHeaderTransform : Transform<InsertHeaderOptions>
{
    private ConnectHeader[] added = [];

    public override ConnectRecord Apply(ConnectRecord record) =>
        record with { Headers = record.Headers.Count == 0 ? added : [.. record.Headers, .. added] };

    protected override void Configure() => added = [new(Options.Name, HeaderTextParser.Parse(Options.Literal))];
}
