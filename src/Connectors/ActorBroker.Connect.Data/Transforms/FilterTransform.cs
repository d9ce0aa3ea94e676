namespace ActorBroker.Connect.Data.Transforms;

/// <summary>Drops every record that its predicate selects.</summary>
[Plugin("org.apache.kafka.connect.transforms.Filter")]
internal sealed class FilterTransform : Transform<object>
{
    public override ConnectRecord? Apply(ConnectRecord record) => null;
}
