using ActorBroker.Connect;
using static ActorBroker.Connectors.Debezium.DebeziumSchemas;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>The schemas of Debezium's records for MongoDB.</summary>
internal static class MongoSchemas
{
    private const string Stream = "io.debezium.connector.mongodb.changestream.";

    private static readonly ConnectSchema Text = ConnectSchema.String;
    private static readonly ConnectSchema OptionalText = Text.Optional();
    private static readonly ConnectSchema OptionalNumber = ConnectSchema.Int64.Optional();
    private static readonly ConnectSchema Json = OptionalText with { Name = "io.debezium.data.Json", Version = 1 };

    public static ConnectSchema Source { get; } = Define(
        "io.debezium.connector.mongo.Source",
        ("version", Text), ("connector", Text), ("name", Text), ("ts_ms", ConnectSchema.Int64), ("snapshot", SnapshotMarker), ("db", Text),
        ("sequence", OptionalText), ("ts_us", OptionalNumber), ("ts_ns", OptionalNumber), ("collection", Text),
        ("ord", ConnectSchema.Int32),
        ("lsid", OptionalText), ("txnNumber", OptionalNumber), ("wallTime", OptionalNumber));

    public static ConnectSchema TruncatedArray { get; } = Define(Stream + "truncatedarray", ("field", Text), ("size", ConnectSchema.Int32));

    public static ConnectSchema UpdateDescription { get; } = Define(
        Stream + "updatedescription",
        ("removedFields", ConnectSchema.Array(Text).Optional()), ("updatedFields", Json),
        ("truncatedArrays", ConnectSchema.Array(TruncatedArray).Optional())).Optional();

    public static ConnectSchema Key(string name) => Define(name, ("id", Text)) with { Version = null };

    public static ConnectSchema Value(string name) => Define(
        name,
        ("before", Json), ("after", Json), ("updateDescription", UpdateDescription), ("source", Source), ("op", OptionalText),
        ("ts_ms", OptionalNumber), ("transaction", TransactionBlock)) with
    {
        Version = null,
    };
}
