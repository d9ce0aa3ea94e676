using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium;

/// <summary>The schemas that all of Debezium's sources write.</summary>
internal static class DebeziumSchemas
{
    private const string Common = "io.debezium.connector.common.";

    private static readonly ConnectSchema Text = ConnectSchema.String;
    private static readonly ConnectSchema Number = ConnectSchema.Int64;
    private static readonly ConnectSchema OptionalText = Text.Optional();
    private static readonly ConnectSchema OptionalNumber = Number.Optional();

    public static ConnectSchema SnapshotMarker { get; } =
        (OptionalText with { Default = "false", Name = "io.debezium.data.Enum", Version = 1 })
        .WithParameter("allowed", "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental");

    public static ConnectSchema TransactionBlock { get; } =
        Define("event.block", ("id", Text), ("total_order", Number), ("data_collection_order", Number)).Optional();

    public static ConnectSchema TableCount { get; } =
        Define("event.collection", ("data_collection", Text), ("event_count", Number)).Optional();

    public static ConnectSchema TransactionKey { get; } = Define(Common + "TransactionMetadataKey", ("id", Text));

    public static ConnectSchema TransactionValue { get; } = Define(
        Common + "TransactionMetadataValue",
        ("status", Text), ("id", Text), ("event_count", OptionalNumber),
        ("data_collections", ConnectSchema.Array(TableCount).Optional()), ("ts_ms", Number));

    public static ConnectSchema HeartbeatKey { get; } = Define(Common + "ServerNameKey", ("serverName", Text));

    public static ConnectSchema HeartbeatValue { get; } = Define(Common + "Heartbeat", ("ts_ms", Number));

    public static ConnectSchema Envelope(string name, ConnectSchema row, ConnectSchema source) => Define(
        name,
        ("before", row), ("after", row), ("source", source), ("transaction", TransactionBlock), ("op", Text),
        ("ts_ms", OptionalNumber), ("ts_us", OptionalNumber), ("ts_ns", OptionalNumber)) with
    {
        Version = 2,
    };

    public static ConnectSchema Define(string name, params (string Name, ConnectSchema Schema)[] fields) =>
        ConnectSchema.Struct(fields.Select(static field => new ConnectField(field.Name, field.Schema))) with { Name = name, Version = 1 };
}
