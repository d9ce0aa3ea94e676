using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>Describes rejected records as rows of the dead-letter table. See docs/formats/iceberg.md.</summary>
internal sealed class DeadLetterRows
{
    private static readonly ConnectSchema Text = ConnectSchema.String.Optional();

    private static readonly ConnectSchema Schema = ConnectSchema.Struct(
        new("topic", ConnectSchema.String), new("partition", ConnectSchema.Int32), new("offset", ConnectSchema.Int64),
        new("timestamp", ConnectSchema.Timestamp.Optional()), new("table", Text), new("error", ConnectSchema.String), new("key", Text),
        new("value", Text));

    private readonly ColumnValues values = new(new());

    public ConnectData Describe(SinkRecord record, string? table, Exception cause) => new ConnectStruct(Schema,
    [
        record.Origin.Topic, record.Origin.Partition, record.Offset, record.Record.Timestamp is { } ms ? new ConnectInstant(ms) : null,
        table, cause.Message, TextOf(record.Record.Key), TextOf(record.Record.Value),
    ]);

    private string? TextOf(ConnectData data) => data.Value is null ? null : values.ToText(data.Schema, data.Value);
}
