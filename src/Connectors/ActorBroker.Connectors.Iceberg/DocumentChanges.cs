using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.MongoDb.Transforms;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Iceberg;

/// <summary>Parses MongoDB's change events for <see cref="DebeziumTransform"/>. Other events do not load MongoDB's libraries.</summary>
internal sealed class DocumentChanges(bool arraysAsDocuments, ILogger logger)
{
    private readonly DocumentRows rows = new(arraysAsDocuments);
    private readonly HashSet<string> topics = [];
    private readonly HashSet<string> warned = [];

    public ConnectRecord ParseTombstone(ConnectRecord record) =>
        topics.Contains(record.Topic) ? record with { Key = rows.KeyOf(IdOf(record)) } : record;

    /// <summary>Returns the record with the key <c>_id</c> and the document as its value, or null if there is no document.</summary>
    public ConnectRecord? Parse(ConnectRecord record, string operation, string? json)
    {
        topics.Add(record.Topic);
        if (json is not null || operation == "d")
        {
            return record with { Key = rows.KeyOf(IdOf(record)), Value = rows.RowOf(IdOf(record), json, record.Topic + ".Value") };
        }

        if (warned.Add(record.Topic))
        {
            IcebergTrace.UpdateWithoutDocument(logger, record.Topic);
        }

        return null;
    }

    private static string IdOf(ConnectRecord record) => RecordFields.Find(record.Key, "id").Value as string
        ?? throw new ConnectDataException("The key of MongoDB's change has no field id. Use the same key.converter as the source.");
}
