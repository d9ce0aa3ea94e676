using System.Collections.Immutable;
using System.Text.Json.Nodes;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using static ActorBroker.Sql.Analytics.Rewriting.DuckDbNodes;

namespace ActorBroker.Sql.Analytics.Rewriting;

/// <summary>A topic, stream or table in a FROM clause.</summary>
/// <param name="Node">Its node in the tree, which is a plain table with an alias.</param>
internal sealed record DuckDbReference(JsonObject Node, SqlName Name, bool IsLatest)
{
    public string Alias => Node.Text("alias");

    /// <summary>Gets the SELECT whose FROM has it, directly or within joins.</summary>
    public JsonNode? Select => Owners.FirstOrDefault(static owner => owner.Text("type") != "JOIN") is { } owner
        && owner.Text("type") == "SELECT_NODE" ? owner : null;

    /// <summary>Gets the joins around it, innermost first.</summary>
    public IEnumerable<JsonNode> Joins => Owners.TakeWhile(static owner => owner.Text("type") == "JOIN");

    /// <summary>Gets the unqualified names in its SELECT, if that is a subquery in which they could mean an outer column.</summary>
    public IEnumerable<string> CorrelatedNames => Select is { } select && Owners.Any(static owner => owner.Text("class") == "SUBQUERY")
        ? Descendants(select).Select(NamesOf).Where(static names => names is [_]).Select(static names => names[0].ToUpperInvariant())
        : [];

    private IEnumerable<JsonNode> Owners
    {
        get
        {
            for (var owner = Node.Parent; owner is not null; owner = owner.Parent)
            {
                yield return owner;
            }
        }
    }
}

/// <summary>Finds the relations that a query reads, and rejects every other source of rows that is not a pure function.</summary>
internal sealed class DuckDbReferences
{
    private static readonly string[] TableFunctions = ["generate_series", "json_each", "json_tree", "range", "unnest"];

    private readonly List<DuckDbReference> found = [];
    private readonly DuckDbQueryText text;

    private DuckDbReferences(DuckDbQueryText text) => this.text = text;

    public static List<DuckDbReference> Find(JsonNode tree, DuckDbQueryText text)
    {
        var finder = new DuckDbReferences(text);
        finder.Visit(tree, ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase));
        return [.. finder.found.OrderBy(static reference => reference.Name.Span.Start)];
    }

    /// <summary>Points a reference at a view, and keeps the view's pseudo columns out of the wildcards.</summary>
    /// <param name="incidental">A column that a NATURAL JOIN would match on, although it is not in the data.</param>
    public static void Bind(DuckDbReference reference, string view, IReadOnlyList<string> hidden, string? incidental)
    {
        reference.Node["table_name"] = view;
        if (incidental is not null && reference.Joins.Any(static join => join.Text("ref_type") == "NATURAL"))
        {
            throw new SqlException($"A NATURAL JOIN would match on {incidental} too. Write JOIN … USING.", reference.Name.Span);
        }

        var stars = reference.Select.Items("select_list").Where(item => item.Text("class") == "STAR"
            && item.Text("relation_name") is var owner
            && (owner is "" || owner.Equals(reference.Alias, StringComparison.OrdinalIgnoreCase)));
        foreach (var star in stars)
        {
            var listed = star.Items("exclude_list").Select(static name => (string)name!)
                .Concat(star.Items("replace_list").Select(static entry => entry.Text("key")));
            var excluded = (JsonArray)star["qualified_exclude_list"]!;
            foreach (var name in hidden.Except(listed, StringComparer.OrdinalIgnoreCase))
            {
                if (!excluded.Any(entry => entry.Text("table") == reference.Alias && entry.Text("column") == name))
                {
                    excluded.Add(new JsonObject { ["table"] = reference.Alias, ["column"] = name });
                }
            }
        }
    }

    /// <param name="named">The names from the WITH clauses that are visible here.</param>
    private void Visit(JsonNode node, ImmutableHashSet<string> named)
    {
        if (node is JsonObject fields)
        {
            foreach (var entry in fields["cte_map"].Items("map"))
            {
                Visit(entry["value"]!, named);
                named = named.Add(entry.Text("key"));
            }

            named = node.Text("type") == "RECURSIVE_CTE_NODE" ? named.Add(node.Text("cte_name")) : named;
            Examine(fields, named);
        }

        foreach (var child in ChildrenOf(node).Where(child => child is not JsonValue && child != (node as JsonObject)?["cte_map"]).ToList())
        {
            Visit(child, named);
        }
    }

    private void Examine(JsonObject node, ImmutableHashSet<string> named)
    {
        var function = node.Text("type") == "TABLE_FUNCTION" ? node["function"].Text("function_name") : null;
        if (function == "latest")
        {
            var name = node["function"].Items("children") is [var only] && NamesOf(only) is [var written]
                ? written
                : throw new SqlException("LATEST takes the name of a topic or a stream.", text.SpanOf(function));
            node.Remove("function");
            node.Remove("with_ordinality");
            node["type"] = "BASE_TABLE";
            Add(node, name, isLatest: true);
        }
        else if (function is not null && !TableFunctions.Contains(function))
        {
            throw new SqlException(
                $"A query can read topics, streams and tables, but not {function}. The table functions are LATEST, "
                    + $"{string.Join(", ", TableFunctions).ToUpperInvariant()}.",
                text.SpanOf(function));
        }
        else if (node.Text("type") == "BASE_TABLE")
        {
            string[] parts = [node.Text("catalog_name"), node.Text("schema_name"), node.Text("table_name")];
            if (string.Join('.', parts.Where(static part => part is not "")) is var name && !(named.Contains(name) && name == parts[^1]))
            {
                Add(node, name, isLatest: false);
            }
        }
    }

    private void Add(JsonObject node, string name, bool isLatest)
    {
        (node["catalog_name"], node["schema_name"], node["alias"]) = ("", "", node.Text("alias") is "" ? name : node.Text("alias"));
        found.Add(new(node, text.NameOf(name), isLatest));
    }
}
