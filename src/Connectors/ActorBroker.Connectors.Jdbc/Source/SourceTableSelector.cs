using System.IO.Enumeration;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Applies the settings that select tables, and their incrementing and timestamp columns.</summary>
internal sealed class SourceTableSelector(JdbcSourceOptions options, SqlDatabase database)
{
    private readonly List<JavaRegex> included = Compile("table.include.list", options.IncludedPatterns);
    private readonly List<JavaRegex> excluded = Compile("table.exclude.list", options.ExcludedPatterns);
    private readonly List<ColumnMapping> incrementing = ParseMappings("incrementing.column.mapping", options.IncrementingMapping);
    private readonly List<ColumnMapping> timestamps = ParseMappings("timestamp.columns.mapping", options.TimestampMapping);

    public async Task<List<SqlTableName>> ListAsync(CancellationToken cancellationToken)
    {
        var tables = (await database.ListTablesAsync(cancellationToken)).Where(table => options.TableTypes.Contains(table.Type))
            .Select(static table => table.Name).Where(IsSelected).OrderBy(static table => table.Name, StringComparer.Ordinal).ToList();
        return tables.GroupBy(static table => table.Name).FirstOrDefault(static group => group.Count() > 1) is { } clash
            ? throw new PluginSettingsException(
                "table.whitelist", $"The tables {string.Join(" and ", clash)} would share a topic. Select one by its qualified name.")
            : tables;
    }

    /// <summary>Rejects a listed name that misses an existing table by its type or case. Other tables can be created later.</summary>
    public async Task ValidateNamesAsync(CancellationToken cancellationToken)
    {
        var all = await database.ListTablesAsync(cancellationToken);
        foreach (var name in options.IncludedNames)
        {
            var named = all.FindAll(table => IsNamed([name], table.Name, allowsUnqualified: true));
            if (named.FindAll(table => IsSelected(table.Name)) is [var first, ..] selected
                && !selected.Exists(table => options.TableTypes.Contains(table.Type)))
            {
                throw new PluginSettingsException("table.types", $"{first.Name} is a {first.Type}. Add {first.Type} to table.types.");
            }

            if (named is [] && all.Find(table => name.Equals(table.Name.Name, StringComparison.OrdinalIgnoreCase)
                || name.Equals($"{table.Name}", StringComparison.OrdinalIgnoreCase)) is { } similar)
            {
                throw new PluginSettingsException("table.whitelist", $"Table names are case-sensitive. Did you mean {similar.Name}?");
            }
        }
    }

    /// <summary>Returns an empty name if the column is to be detected.</summary>
    public string IncrementingColumnOf(SqlTableName? table) => Lookup(incrementing, table)?[0] ?? options.IncrementingColumn;

    public IReadOnlyList<string> TimestampColumnsOf(SqlTableName? table) => Lookup(timestamps, table) ?? options.TimestampColumns;

    private static List<JavaRegex> Compile(string setting, IReadOnlyList<string> patterns) =>
        [.. patterns.Select(pattern => JavaRegex.FromSetting(setting, pattern))];

    private static List<ColumnMapping> ParseMappings(string setting, IReadOnlyList<string> entries) =>
    [
        .. entries.Select(entry => entry.LastIndexOf(':') is > 0 and var colon
            ? new ColumnMapping(
                setting,
                JavaRegex.FromSetting(setting, entry[..colon]),
                entry[(colon + 1)..].Trim('[', ']', ' ').Split('|', StringSplitOptions.TrimEntries))
            : throw new PluginSettingsException(setting, "Each entry must be regex:column or regex:[first|second].")),
    ];

    private static bool IsLike(string? name, string pattern) => pattern.Length == 0 || FileSystemName
        .MatchesSimpleExpression(pattern.Replace('%', '*').Replace('_', '?').Replace(@"\?", "_"), name ?? "main", ignoreCase: false);

    private string[]? Lookup(List<ColumnMapping> mappings, SqlTableName? table) => mappings.Count == 0 || table is null ? null
        : mappings.FindAll(mapping => Matches(mapping.Tables, table)) is [var only] ? only.Columns
        : throw new PluginSettingsException(mappings[0].Setting, $"The table {table} must match exactly one entry.");

    private bool IsSelected(SqlTableName table)
    {
        // MySQL lists the tables of every database. Those outside the URL's database must be asked for.
        var catalog = database is MySqlDatabase ? table.Schema : database.Catalog;
        var isForeign = catalog != database.Catalog && database.Catalog != "" && options.CatalogPattern + options.SchemaPattern == "";
        var isIncluded = options.IncludedNames.Count + included.Count == 0
            ? !isForeign
            : IsNamed(options.IncludedNames, table, !isForeign) || included.Exists(pattern => Matches(pattern, table));
        return isIncluded && IsLike(table.Schema, options.SchemaPattern) && IsLike(catalog, options.CatalogPattern)
            && !IsNamed(options.ExcludedNames, table, allowsUnqualified: true) && !excluded.Exists(pattern => Matches(pattern, table));
    }

    private bool IsNamed(IReadOnlyList<string> names, SqlTableName table, bool allowsUnqualified) => names.Any(name =>
        (allowsUnqualified && name == table.Name) || name == $"{table}" || name == $"{database.Catalog}.{table}"
            || name == database.Quote(table));

    private bool Matches(JavaRegex pattern, SqlTableName table) =>
        pattern.IsMatch($"{table}") || (database is PostgresSqlDatabase && pattern.IsMatch($"{database.Catalog}.{table}"));

    private sealed record ColumnMapping(string Setting, JavaRegex Tables, string[] Columns);
}
