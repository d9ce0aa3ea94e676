using System.Text.Json.Nodes;
using ActorBroker.Sql.Engine.Scans;
using static ActorBroker.Sql.Analytics.Rewriting.DuckDbNodes;

namespace ActorBroker.Sql.Analytics.Rewriting;

/// <summary>The nested SELECTs through which each row of a result comes from one record, so that a copy can keep that record.</summary>
/// <param name="Selects">The SELECTs, outermost first.</param>
/// <param name="Relation">The node of the topic or stream that the innermost reads.</param>
internal sealed record DuckDbRecordPath(List<JsonNode> Selects, JsonNode Relation)
{
    /// <summary>Gets whether each SELECT has a wildcard.</summary>
    public bool SelectsAll => Selects.TrueForAll(static select => select.Items("select_list").Exists(IsStar));

    /// <summary>Returns null if the query combines records. An aggregate without GROUP BY is noticed only when it is bound.</summary>
    public static DuckDbRecordPath? Of(JsonNode tree)
    {
        List<JsonNode> selects = [];
        List<JsonNode> named = [];
        for (var query = tree["statements"]![0]!["node"]!; KeepsRows(query, isOutermost: selects is []);)
        {
            selects.Add(query);
            named.AddRange(query["cte_map"].Items("map"));
            var from = query["from_table"]!;
            var at = named.FindLastIndex(entry => entry.Text("key").Equals(from.Text("table_name"), StringComparison.OrdinalIgnoreCase));
            if (from.Text("type") == "SUBQUERY")
            {
                query = from["subquery"]!["node"]!;
            }
            else if (at < 0)
            {
                return from.Text("type") == "BASE_TABLE" ? new(selects, from) : null;
            }
            else if (named[at]["value"].Items("aliases") is [] && IsReadOnce(tree, named[at]))
            {
                query = named[at]["value"]!["query"]!["node"]!;
                named.RemoveRange(at, named.Count - at);
            }
            else
            {
                break;
            }
        }

        return null;
    }

    /// <summary>Returns whether the result's column of this name is the relation's own column.</summary>
    public bool Keeps(string name)
    {
        return Selects.TrueForAll(select => select.Items("select_list") is var items
            && items.FindAll(item => IsName(item.Text("alias") is [_, ..] alias ? alias : NamesOf(item).LastOrDefault())) is var listed
            && listed.TrueForAll(item => IsName(ColumnOf(item, select))) && !items.Exists(Changes)
            && (listed is not [] || items.Exists(IsStar)));

        bool IsName(string? other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);

        bool Changes(JsonNode star) => star.Items("replace_list").Exists(entry => IsName(entry.Text("key")))
            || star.Items("rename_list").Exists(entry => IsName(entry.Text("value")));
    }

    /// <summary>Appends the columns of <see cref="SqlCarriedRecords"/> to the result.</summary>
    /// <param name="width">The number of the result's own columns, which are all that DISTINCT compares.</param>
    public void Carry(int width)
    {
        foreach (var select in Selects)
        {
            var (isInnermost, items) = (select == Selects[^1], (JsonArray)select["select_list"]!);
            foreach (var name in SqlCarriedRecords.Names)
            {
                foreach (var star in select.Items("select_list").Where(item => IsStar(item) && !isInnermost))
                {
                    ((JsonArray)star["exclude_list"]!).Add((JsonNode)$"#{name}");
                }

                var column = isInnermost ? Column(Relation.Text("alias"), name) : Column($"#{name}");
                column["alias"] = $"#{name}";
                items.Add(column);
            }
        }

        if (Selects[0].Items("modifiers").Find(IsPlainDistinct) is { } distinct)
        {
            distinct["distinct_on_targets"] =
                new JsonArray([.. Enumerable.Range(1, width).Select(static position => Constant("INTEGER", JsonValue.Create(position)))]);
        }
    }

    private static bool IsStar(JsonNode node) => node.Text("class") == "STAR";

    private static bool IsPlainDistinct(JsonNode modifier) =>
        modifier.Text("type") == "DISTINCT_MODIFIER" && modifier.Items("distinct_on_targets") is [];

    private static bool IsQualifier(string name, JsonNode select) => name.Equals(
        select["from_table"].Text("alias") is [_, ..] alias ? alias : select["from_table"].Text("table_name"),
        StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the column that an item names, or null for any other expression, such as a struct's field.</summary>
    private static string? ColumnOf(JsonNode item, JsonNode select) => NamesOf(item) switch
    {
        [var column] => column,
        [var qualifier, var column] when IsQualifier(qualifier, select) => column,
        _ => null,
    };

    private static bool IsReadOnce(JsonNode tree, JsonNode entry)
    {
        return Count(tree) - Count(entry) == 1;

        int Count(JsonNode within) =>
            Descendants(within).Count(node => node.Text("table_name").Equals(entry.Text("key"), StringComparison.OrdinalIgnoreCase));
    }

    private static bool KeepsRows(JsonNode query, bool isOutermost) => query.Text("type") == "SELECT_NODE"
        && query.Items("group_expressions") is [] && query.Text("aggregate_handling") == "STANDARD_HANDLING"
        && query["from_table"].Items("column_name_alias") is []
        && (isOutermost || !query.Items("modifiers").Exists(IsPlainDistinct))
        && query.Items("select_list").TrueForAll(item => !ReadsWholeRow(item, query));

    /// <summary>An expression over the whole row, such as <c>to_json(t)</c> or <c>COLUMNS(*)</c>, would see the added columns.</summary>
    private static bool ReadsWholeRow(JsonNode item, JsonNode select) => Descendants(item).Exists(node => IsStar(node)
        ? (bool?)node["columns"] == true || (node == item && node.Text("relation_name") is [_, ..] owner && !IsQualifier(owner, select))
        : NamesOf(node) is [var name] && IsQualifier(name, select));
}
