namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>Compares definitions by what they mean for the records. The server spells types differently from the DDL that it ran.</summary>
internal static class TableComparison
{
    /// <summary>Returns the server's definition, with the known spelling of each column that means the same.</summary>
    public static MySqlTable Merge(MySqlTable known, MySqlTable actual)
    {
        var hasPrimaryKey = actual is { Key.Count: > 0, IsKeySubstitute: false };
        var isUnique = actual.UniqueKeys!.Any(key => key.Columns.SequenceEqual(known.Key));
        var keepsKey = known.Key.SequenceEqual(actual.Key, StringComparer.OrdinalIgnoreCase)
            || (!hasPrimaryKey && (known.Key.Count == 0 || isUnique));

        // MariaDB appends a declared period's end to the key, but the current rows all have the same end.
        var key = keepsKey || known.IsVersioned ? known.Key : actual.Key;
        return actual with
        {
            Name = known.Name,
            Columns = [.. actual.Columns.Select(one => known.IndexOf(one.Name) is >= 0 and var at ? Merge(known.Columns[at], one) : one)],
            Key = key,
            IsKeySubstitute = key.Count > 0 && !hasPrimaryKey,
            HasUniqueKeys = known.HasUniqueKeys || actual.HasUniqueKeys,
            Origins = known.Origins,
        };
    }

    public static bool HaveSameKeys(MySqlTable known, MySqlTable merged) =>
        known.UniqueKeys is not null && known.Key.SequenceEqual(merged.Key) && KeysOf(known).SetEquals(KeysOf(merged));

    /// <summary>Returns labels as the server's catalog shows them: with a question mark for each character of four bytes.</summary>
    public static IEnumerable<string> ShownLabels(MySqlColumn column) =>
        column.Labels.Select(static label => string.Concat(label.EnumerateRunes().Select(static rune => rune.IsBmp ? $"{rune}" : "?")));

    /// <summary>Returns whether ALTER TABLE may have changed the keys or the values of the existing rows.</summary>
    public static bool RewritesRows(MySqlTable before, MySqlTable after, Func<MySqlColumn, bool> isCaptured) =>
        !before.Key.SequenceEqual(after.Key) || after.Columns.Where(isCaptured).Any(column =>
            before.IndexOf(column.Name) is >= 0 and var index
                ? MayConvert(before.Columns[index], column)
                : !column.IsOptional || column.Default is not null || column.FormerNames.Count > 0);

    private static bool MayConvert(MySqlColumn from, MySqlColumn to) => (from.Type.Kind, to.Type.Kind) switch
    {
        ( <= MySqlTypeKind.BigInt, <= MySqlTypeKind.Decimal) => false,
        (MySqlTypeKind.Float, MySqlTypeKind.Double) or (MySqlTypeKind.Date, MySqlTypeKind.DateTime) => false,
        (MySqlTypeKind.Enum, MySqlTypeKind.Text) => false,
        var (old, current) => old != current || FractionOf(to) < FractionOf(from),
    };

    private static MySqlColumn Merge(MySqlColumn known, MySqlColumn actual)
    {
        // MariaDB's JSON is an alias of LONGTEXT.
        if (known.Type.Kind == MySqlTypeKind.Json && actual.Type.Kind == MySqlTypeKind.Text)
        {
            return EncodingOf(known) == EncodingOf(actual) ? known : known with { Charset = actual.Charset };
        }

        var kind = KindOf(known);
        var isSame = kind == KindOf(actual)
            && (known.IsOptional || !actual.IsOptional)
            && (kind > MySqlTypeKind.BigInt || known.IsUnsigned == actual.IsUnsigned)
            && (kind != MySqlTypeKind.Text || EncodingOf(known) == EncodingOf(actual))
            && FractionOf(known) == FractionOf(actual)
            && ShownLabels(known).SequenceEqual(ShownLabels(actual));
        return isSame ? known : actual with { FormerNames = known.FormerNames };
    }

    private static MySqlTypeKind KindOf(MySqlColumn column) => column.Type.Kind switch
    {
        MySqlTypeKind.Boolean => MySqlTypeKind.TinyInt,
        MySqlTypeKind.Float when column is { Length: > 24, Scale: null } => MySqlTypeKind.Double,
        MySqlTypeKind.Text when column.Charset == "binary" => MySqlTypeKind.Binary,
        var kind => kind,
    };

    private static string EncodingOf(MySqlColumn column) => column.Charset is null or "utf8mb3" or "utf8mb4" ? "utf8" : column.Charset;

    private static int FractionOf(MySqlColumn column) => column.Type.Kind switch
    {
        MySqlTypeKind.Decimal => column.Scale ?? 0,
        MySqlTypeKind.Time or MySqlTypeKind.DateTime or MySqlTypeKind.Timestamp => column.Length ?? 0,
        _ => 0,
    };

    private static HashSet<string> KeysOf(MySqlTable table) => table.UniqueKeys!
        .Select(static key => $"{key.Name} {string.Join(',', key.Columns)}")
        .Concat(table.ForeignKeys.Select(static key =>
            $"{key.Name} {key.ParentDatabase}.{key.ParentTable} {string.Join(',', key.ParentColumns)} {key.OnDelete}/{key.OnUpdate}"))
        .ToHashSet(StringComparer.OrdinalIgnoreCase);
}
