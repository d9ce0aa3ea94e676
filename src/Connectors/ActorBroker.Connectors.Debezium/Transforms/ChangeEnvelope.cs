using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Transforms;

/// <summary>Recognizes Debezium's change events, by the name of their schema.</summary>
internal static class ChangeEnvelope
{
    public const string Suffix = ".Envelope";

    /// <summary>Returns null for any other record, such as a tombstone, a heartbeat or a schema change.</summary>
    public static ConnectStruct? Of(ConnectRecord record) =>
        record.Value.Value is ConnectStruct value && value.Schema.Name?.EndsWith(Suffix, StringComparison.Ordinal) == true ? value : null;
}
