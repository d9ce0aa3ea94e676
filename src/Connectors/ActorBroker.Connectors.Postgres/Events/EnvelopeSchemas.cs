using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Types;

namespace ActorBroker.Connectors.Postgres.Events;

/// <summary>The schemas of Debezium's records.</summary>
internal static class EnvelopeSchemas
{
    private const string Common = "io.debezium.connector.common.";
    private const string Postgres = "io.debezium.connector.postgresql.";

    private static readonly ConnectSchema Text = ConnectSchema.String;
    private static readonly ConnectSchema Number = ConnectSchema.Int64;
    private static readonly ConnectSchema OptionalText = Text.Optional();
    private static readonly ConnectSchema OptionalNumber = Number.Optional();
    private static readonly ConnectSchema SnapshotMarker = PgMapping.Named(OptionalText with { Default = "false" }, "data.Enum")
        .WithParameter("allowed", "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental");

    public static ConnectSchema Source { get; } = Define(
        Postgres + "Source",
        ("version", Text), ("connector", Text), ("name", Text), ("ts_ms", Number), ("snapshot", SnapshotMarker), ("db", Text),
        ("sequence", OptionalText), ("ts_us", OptionalNumber), ("ts_ns", OptionalNumber), ("schema", Text), ("table", Text),
        ("txId", OptionalNumber), ("lsn", OptionalNumber), ("xmin", OptionalNumber), ("origin", OptionalText),
        ("origin_lsn", OptionalNumber));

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

    public static ConnectSchema MessageKey { get; } = Define(Postgres + "MessageKey", ("prefix", OptionalText));

    public static ConnectSchema MessageValue(ConnectSchema content) => Define(
        Postgres + "MessageValue",
        ("op", Text), ("ts_ms", OptionalNumber), ("source", Source), ("transaction", TransactionBlock),
        ("message", Define(Postgres + "Message", ("prefix", OptionalText), ("content", content.Optional()))));

    public static ConnectSchema Envelope(string name, ConnectSchema row) => Define(
        name,
        ("before", row), ("after", row), ("source", Source), ("transaction", TransactionBlock), ("op", Text),
        ("ts_ms", OptionalNumber), ("ts_us", OptionalNumber), ("ts_ns", OptionalNumber)) with
    {
        Version = 2,
    };

    private static ConnectSchema Define(string name, params (string Name, ConnectSchema Schema)[] fields) =>
        ConnectSchema.Struct(fields.Select(static field => new ConnectField(field.Name, field.Schema))) with { Name = name, Version = 1 };
}
