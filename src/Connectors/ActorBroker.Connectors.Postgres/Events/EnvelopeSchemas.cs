using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using static ActorBroker.Connectors.Debezium.DebeziumSchemas;

namespace ActorBroker.Connectors.Postgres.Events;

/// <summary>The schemas of Debezium's records for PostgreSQL.</summary>
internal static class EnvelopeSchemas
{
    private const string Postgres = "io.debezium.connector.postgresql.";

    private static readonly ConnectSchema Text = ConnectSchema.String;
    private static readonly ConnectSchema Number = ConnectSchema.Int64;
    private static readonly ConnectSchema OptionalText = Text.Optional();
    private static readonly ConnectSchema OptionalNumber = Number.Optional();

    public static ConnectSchema Source { get; } = Define(
        Postgres + "Source",
        ("version", Text), ("connector", Text), ("name", Text), ("ts_ms", Number), ("snapshot", SnapshotMarker), ("db", Text),
        ("sequence", OptionalText), ("ts_us", OptionalNumber), ("ts_ns", OptionalNumber), ("schema", Text), ("table", Text),
        ("txId", OptionalNumber), ("lsn", OptionalNumber), ("xmin", OptionalNumber), ("origin", OptionalText),
        ("origin_lsn", OptionalNumber));

    public static ConnectSchema MessageKey { get; } = Define(Postgres + "MessageKey", ("prefix", OptionalText));

    public static ConnectSchema MessageValue(ConnectSchema content) => Define(
        Postgres + "MessageValue",
        ("op", Text), ("ts_ms", OptionalNumber), ("source", Source), ("transaction", TransactionBlock),
        ("message", Define(Postgres + "Message", ("prefix", OptionalText), ("content", content.Optional()))));

    public static ConnectSchema Envelope(string name, ConnectSchema row) => DebeziumSchemas.Envelope(name, row, Source);
}
