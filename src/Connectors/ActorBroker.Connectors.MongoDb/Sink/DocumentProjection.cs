using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>
/// Keeps or drops fields by their paths. In a path, <c>*</c> is any name, <c>a*</c> a prefix, and <c>**</c> everything below.
/// </summary>
internal sealed class DocumentProjection(bool isAllowList, IEnumerable<string> fields)
{
    private readonly string[][] paths = [.. fields.Select(static path => path.Split('.'))];

    /// <param name="keepsId">Whether an allow list keeps the <c>_id</c>, without which the document cannot be written.</param>
    public void Apply(BsonDocument document, bool keepsId = false) => Project(document, paths, 0, keepsId && isAllowList);

    private static bool Matches(string pattern, string name) =>
        pattern == name || (pattern.EndsWith('*') && name.AsSpan().StartsWith(pattern.AsSpan().TrimEnd('*')));

    private void Project(BsonValue value, string[][] candidates, int level, bool keepsId = false)
    {
        foreach (var item in value as BsonArray ?? [])
        {
            Project(item, candidates, level);
        }

        for (var i = (value as BsonDocument)?.ElementCount - 1 ?? -1; i >= 0; i--)
        {
            var field = value.AsBsonDocument.GetElement(i);
            var matching = Array.FindAll(candidates, path => Matches(path[level], field.Name));
            var deeper = Array.FindAll(matching, path => path.Length > level + 1 && path[level] != "**");

            // A single * covers one level: it neither keeps nor drops the fields of a nested document.
            var isWhole = Array.Exists(matching, path => path[level] == "**"
                || (path.Length == level + 1 && (path[level] != "*" || !field.Value.IsBsonDocument)));
            if (keepsId && field.Name == DocumentWrites.Id)
            {
                continue;
            }

            if (isAllowList ? matching.Length == 0 : isWhole
                || (!field.Value.IsBsonDocument && Array.Exists(deeper, path => path[level] == "*")))
            {
                value.AsBsonDocument.RemoveAt(i);
            }
            else if (!isWhole || deeper.Length > 0)
            {
                Project(field.Value, deeper, level + 1);
            }
        }
    }
}
