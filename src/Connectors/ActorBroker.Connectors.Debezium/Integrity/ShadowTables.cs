using System.Text.RegularExpressions;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>Recognizes the copies that online schema changes create, so that the original's hidden columns stay hidden in them.</summary>
internal static partial class ShadowTables
{
    /// <summary>Returns a table's qualified name, followed by those of the tables that it may be a copy of.</summary>
    public static IEnumerable<string> NamesOf(string schema, string table)
    {
        yield return $"{schema}.{table}";
        foreach (var match in new[] { ToolCopy().Match(table), ManualCopy().Match(table) }.Where(static match => match.Success))
        {
            // pt-online-schema-change adds underscores until the name is free, and the original can start with one too.
            var origin = match.Groups["origin"].Value;
            for (var start = 0; start < origin.Length && (start == 0 || origin[start - 1] == '_'); start++)
            {
                yield return $"{schema}.{origin[start..]}";
            }
        }
    }

    /// <summary>Returns whether a tool or the server has created the table, and will remove it again.</summary>
    public static bool IsTemporary(string qualifiedName) =>
        ToolCopy().IsMatch(qualifiedName.AsSpan(qualifiedName.IndexOf('.') + 1)) || IsAnonymous(qualifiedName);

    /// <summary>Returns whether the table is a copy whose name does not contain that of its original.</summary>
    public static bool IsAnonymous(string qualifiedName) => AnonymousCopy().IsMatch(qualifiedName);

    // pt-online-schema-change, gh-ost and Spirit; Large Hadron Migrator; Facebook's OnlineSchemaChange; pg-osc.
    [GeneratedRegex("""
        ^(_(?<origin>.+?)(_\d{14})?_(new|old|gho|ghc|del)(_\d+)*
        | (lhmn|lhma(_\d+){7})_(?<origin>.+)
        | __osc_(new|old|chg)_(?<origin>.+)
        | pgosc_op_table_(?<origin>.+)
        | pgosc_(st|at)_(?<origin>.+)_[0-9a-f]+)$
        """, RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ToolCopy();

    [GeneratedRegex("^(?<origin>.+)_(new|old|shadow)$", RegexOptions.ExplicitCapture)]
    private static partial Regex ManualCopy();

    // pg_repack, and MongoDB's $out, mapReduce, renameCollection and convertToCapped.
    [GeneratedRegex(@"^repack\.(table|log)_\d+$|^[^.]+\.tmp(\.agg_out\.|\.mr\.|\w{5}\.(rename|convertToCapped))")]
    private static partial Regex AnonymousCopy();
}
