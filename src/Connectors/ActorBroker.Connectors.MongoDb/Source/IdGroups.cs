using System.Runtime.CompilerServices;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>The documents that have one <c>_id</c>. An id is unique only within a shard, so there can be several.</summary>
internal readonly record struct IdGroup(RawElement Id, List<RawDocument> Documents);

/// <summary>Groups a scan in the order of <c>_id</c>. A scan resumes after an id, so it must deliver only whole groups.</summary>
internal static class IdGroups
{
    /// <param name="cursor">The documents from <paramref name="last"/>, inclusive.</param>
    /// <param name="last">The id that was delivered last, or the default.</param>
    /// <param name="max">The id after which the scan ends, if the cursor has it.</param>
    public static async IAsyncEnumerable<IdGroup> ReadAsync(
        IAsyncCursor<RawDocument> cursor, RawElement last, RawElement max, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var group = new IdGroup(last, []);
        while (await cursor.MoveNextAsync(cancellationToken))
        {
            foreach (var document in cursor.Current)
            {
                var id = document["_id"u8];
                if (!AreEqual(id, group.Id))
                {
                    if (group.Documents.Count > 0)
                    {
                        yield return group;
                    }

                    if (AreEqual(group.Id, max))
                    {
                        yield break;
                    }

                    group = new(id, [document]);
                }
                else if (group.Documents.Count > 0)
                {
                    group.Documents.Add(document);
                }
            }
        }

        if (group.Documents.Count > 0)
        {
            yield return group;
        }
    }

    /// <summary>Returns whether two ids exist and have the same place in the index, where numbers are compared by value.</summary>
    public static bool AreEqual(RawElement left, RawElement right) => left.Type == right.Type
        ? left.Exists && left.HasValueOf(right)
        : IsNumber(left) && IsNumber(right) && left.ToDriver().CompareTo(right.ToDriver()) == 0;

    private static bool IsNumber(RawElement id) => id.Type is BsonType.Int32 or BsonType.Int64 or BsonType.Double or BsonType.Decimal128;
}
