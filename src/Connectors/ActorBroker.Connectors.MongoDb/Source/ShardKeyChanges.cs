using System.Text;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>Corrects the events that misrepresent a document whose shard key has changed.</summary>
/// <remarks>
/// A move to another shard is a delete and an insert in one transaction. Each shard logs its part separately, so the delete can
/// arrive last. Also, the server looks up an update's document by the key before the update, and finds nothing once that key has
/// changed. Both are corrected by reading the collection, so a restart between two events needs no stored state.
/// </remarks>
internal sealed class ShardKeyChanges(MongoCapture capture, ChangeCursorFactory cursors)
{
    /// <summary>
    /// Returns the indexes of the events that imply that a document is gone, although its id exists. One query serves all events
    /// of a collection, because it goes to every shard.
    /// </summary>
    public async Task<HashSet<int>> FindAffectedAsync(List<MongoChange> changes, CancellationToken cancellationToken)
    {
        HashSet<int> affected = [];
        foreach (var suspects in FindSuspects(changes))
        {
            var ids = RawDocument.Of(
                suspects.Select((index, place) => changes[index].Id with { Name = Encoding.UTF8.GetBytes($"{place}") }));
            var filter = new BsonDocument("_id", RawDocument.Of([new(BsonType.Array, "$in"u8.ToArray(), ids.Bytes)]).ToDriver());
            var reader = new PointInTimeReader(capture.Connection, suspects.Key, suspects.Max(index => TimeOf(changes[index])));
            var found = await reader.FindAsync(filter, new() { Projection = new RawProjection(MongoSnapshot.ById) },
                cursor => cursor.ToListAsync(cancellationToken), cancellationToken);
            var keys = found.Select(document => capture.Records.KeyOf(document["_id"u8])).ToHashSet();
            affected.UnionWith(suspects.Where(index => keys.Contains(capture.Records.KeyOf(changes[index].Id))));
        }

        return affected;
    }

    /// <summary>Returns the events to deliver instead of an affected one: an update with its document, or a delete and an insert.</summary>
    public async Task<MongoChange[]> CorrectAsync(MongoChange change, CancellationToken cancellationToken)
    {
        var isDelete = change.Code == "d";
        var found = isDelete ? default : await LookUpAsync(change, "update", ByNewKey(change), cancellationToken);
        if (!found.Exists)
        {
            found = await LookUpAsync(change, isDelete ? "insert" : "update", [Equality(change.Id)], cancellationToken);
        }

        if (!found.Exists)
        {
            return [change];
        }

        var after = found["fullDocument"u8].Children;
        var corrected = change with { Operation = found["operationType"u8], After = after, Bytes = change.Bytes + after.Bytes.Length };
        return isDelete ? [change, corrected with { Before = default }] : [corrected];
    }

    // A user's pipeline can remove clusterTime, but not the token.
    private static long TimeOf(in MongoChange change) => change.ClusterTime > 0 ? change.ClusterTime : MongoOffset.TimeOf(change.Token);

    private static BsonDocument Equality(RawElement field) =>
        new(field.NameText, RawDocument.Of([field with { Name = "$eq"u8.ToArray() }]).ToDriver());

    private static bool Overlaps(string path, string other) =>
        (path + ".").StartsWith(other + ".", StringComparison.Ordinal) || other.StartsWith(path + ".", StringComparison.Ordinal);

    /// <summary>Returns the conditions for the id and the shard key after an update. They tell apart documents with one id.</summary>
    private static BsonArray ByNewKey(MongoChange change)
    {
        var updated = change.Update["updatedFields"u8].Children.ToList();
        var removed = change.Update["removedFields"u8].Children.ToList();
        BsonArray conditions = [];
        foreach (var key in change.Key)
        {
            List<BsonDocument> changed =
            [
                .. updated.Where(field => Overlaps(field.NameText, key.NameText)).Select(Equality),
                .. removed.Where(path => Overlaps(path.Text, key.NameText))
                    .Select(static path => new BsonDocument(path.Text, new BsonDocument("$exists", false))),
            ];
            conditions.AddRange(changed.Count > 0 ? changed : [Equality(key)]);
        }

        return conditions;
    }

    private ILookup<MongoName, int> FindSuspects(List<MongoChange> changes)
    {
        List<(MongoName Name, int Index)> suspects = [];
        Dictionary<(MongoName Name, string Key), int> deletes = [];
        foreach (var (index, change) in changes.Index())
        {
            if (!change.Id.Exists || !change.Namespace.Exists || capture.Find(change.Namespace) is not { Name: var name })
            {
                continue;
            }

            switch (change.Code)
            {
                case "u" when !change.After.Exists && cursors.LooksUpDocuments:
                    suspects.Add((name, index));
                    break;
                case "d" when change.Session.Exists:
                    deletes[(name, capture.Records.KeyOf(change.Id))] = index;
                    break;
                case "c" when deletes.Count > 0:
                    // An insert after the delete leaves the right record last.
                    deletes.Remove((name, capture.Records.KeyOf(change.Id)));
                    break;
            }
        }

        suspects.AddRange(deletes.Select(static delete => (delete.Key.Name, delete.Value)));
        return suspects.ToLookup(static suspect => suspect.Name, static suspect => suspect.Index);
    }

    /// <summary>Returns a matching document as an event after the stream's stages, which may hide fields, or the default.</summary>
    private Task<RawDocument> LookUpAsync(MongoChange change, string operation, BsonArray conditions, CancellationToken cancellationToken)
    {
        var known = new BsonDocument
        {
            { "operationType", operation },
            { "ns", change.Namespace.ToDriver() },
            { "documentKey", change.Key.ToDriver() },
            { "clusterTime", new BsonTimestamp(TimeOf(change)) },
            { "lsid", () => change.Session.ToDriver(), change.Session.Exists },
            { "txnNumber", change.TransactionNumber, change.Session.Exists },

            // Only a user's stages need it, and it can be as large as the document.
            { "updateDescription", () => change.Update.ToDriver(), change.Update.Exists && capture.Settings.Pipeline.Length > 0 },
        };
        BsonArray parts = [new BsonDocument("$literal", known), new BsonDocument("fullDocument", "$$ROOT")];
        BsonDocument[] stages =
        [
            new("$match", new BsonDocument("$and", conditions)),
            new("$replaceWith", new BsonDocument("$mergeObjects", parts)),
            .. cursors.EventStages(),
        ];
        return new PointInTimeReader(capture.Connection, MongoCapture.NameOf(change.Namespace), TimeOf(change))
            .AggregateFirstAsync(stages, cancellationToken);
    }
}
