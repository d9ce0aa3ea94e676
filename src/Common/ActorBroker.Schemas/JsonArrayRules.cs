namespace ActorBroker.Schemas;

/// <summary>The compatibility rules for the items of arrays. As in Confluent's registry, paths use the keywords of draft 7.</summary>
internal sealed class JsonArrayRules(JsonCompatibility comparer, JsonTypeKeywords reader, JsonTypeKeywords writer, ViolationTree found)
{
    public void Check()
    {
        var written = EvaluatedItems(writer);
        foreach (var (index, read) in reader.Tuple.Index())
        {
            if (index < written.Count)
            {
                found.Add($"/items/{index}", comparer.Compare(read, written[index]));
            }
            else if (!comparer.CanRead(read, writer.Rest))
            {
                ReportAdded(index, read);
            }
        }

        for (var index = EvaluatedItems(reader).Count; index < written.Count; index++)
        {
            if (!comparer.CanRead(reader.Rest, written[index]))
            {
                ReportRemoved(index, written[index]);
            }
        }

        if (!comparer.CanRead(reader.Rest, writer.Rest))
        {
            ReportRest();
        }

        comparer.CompareOptional("contains", reader.Contains, writer.Contains, found);
        if (reader.Bounds.ContainsKey("maxContains") && (reader.Contains, writer.Contains) is ({ } wider, { } narrower)
            && !comparer.CanRead(narrower, wider))
        {
            found.Add("CONTAINS_CHANGED", "/contains", "The reader schema counts more items towards maxContains than the writer schema.",
                "Keep the schema under 'contains', or remove maxContains from the reader schema.");
        }
    }

    private List<JsonShape> EvaluatedItems(JsonTypeKeywords keywords)
    {
        var items = keywords.Tuple.ToList();
        foreach (var branch in keywords.Evaluated(JsonShapeKind.Array, comparer.Budget))
        {
            items.AddRange(branch.Tuple.Skip(items.Count));
        }

        return items;
    }

    private void ReportAdded(int index, JsonShape read)
    {
        var isOpen = writer.Rest.AllowsAnything;
        if (!isOpen)
        {
            found.Add($"/items/{index}", comparer.Compare(read, writer.Rest));
        }

        found.Add(isOpen ? "ITEM_ADDED_TO_OPEN_CONTENT_MODEL" : "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", $"/items/{index}",
            $"Only the reader schema declares item {index}, and it rejects values that the writer schema allows there.",
            "Let the item accept all that the writer schema allows there, or forbid additional items in the writer schema.");
    }

    private void ReportRemoved(int index, JsonShape written)
    {
        var isClosed = reader.Rest.AllowsNothing;
        if (!isClosed)
        {
            found.Add($"/items/{index}", comparer.Compare(reader.Rest, written));
        }

        found.Add(isClosed ? "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL" : "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
            $"/items/{index}", $"Only the writer schema declares item {index}, and the reader schema rejects it as an additional item.",
            "Declare the item in both schemas, or allow it as an additional item in the reader schema.");
    }

    private void ReportRest()
    {
        var isClosed = reader.Rest.AllowsNothing;
        var path = reader.RestKeyword == "unevaluatedItems" ? "/unevaluatedItems" : "/additionalItems";
        if (!isClosed && reader is { RestKeyword: "items", Tuple: [] })
        {
            comparer.CompareOptional("items", reader.Rest, writer.RestKeyword is null ? null : writer.Rest, found);
        }
        else if (isClosed || writer.Rest.AllowsAnything)
        {
            found.Add(isClosed ? "ADDITIONAL_ITEMS_REMOVED" : "ADDITIONAL_ITEMS_NARROWED", path,
                $"The reader schema {(isClosed ? "forbids" : "restricts")} additional items that the writer schema allows.",
                $"Remove {reader.RestKeyword} from the reader schema, or keep it in the writer schema.");
        }
        else
        {
            found.Add(path, comparer.Compare(reader.Rest, writer.Rest));
        }
    }
}
