using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Analytics.Wire;

/// <summary>Writes our types, names and text in DuckDB's SQL.</summary>
internal static class DuckDbTypes
{
    public const int MaxPrecision = 38;

    /// <summary>The largest scale that leaves a wider DECIMAL ten digits before the point.</summary>
    private const int MaxNarrowedScale = 28;

    /// <summary>Gets the types that a function of the streaming dialect can return inside DuckDB.</summary>
    public static IReadOnlyList<SqlType> CallResults { get; } =
    [
        SqlType.Boolean, SqlType.Int, SqlType.BigInt, SqlType.Double, SqlType.String, SqlType.Bytes, SqlType.Date, SqlType.Time,
        SqlType.Timestamp, SqlType.Array(SqlType.String), SqlType.Map(SqlType.String, SqlType.String),
    ];

    public static string ScanFunction(int relation) => $"topic_scan_{relation}";

    /// <summary>Returns the function that takes the name of a dialect function and its arguments, and has this result.</summary>
    public static string CallFunction(SqlType result) => $"dialect_{result.BaseName.ToLowerInvariant()}";

    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"").Replace('\0', '\uFFFD')}\"";

    public static string Literal(string text) => $"'{text.Replace("'", "''")}'";

    /// <summary>Returns whether a DECIMAL has too many digits after the point for DuckDB, which then gets a DOUBLE.</summary>
    public static bool IsApproximated(SqlType decimalType) => decimalType is { Precision: > MaxPrecision, Scale: > MaxNarrowedScale };

    /// <summary>Returns a type's name.</summary>
    /// <param name="spell">Returns the name that a struct's field has in DuckDB.</param>
    public static string NameOf(SqlType type, Func<string, string>? spell = null) => type.Kind switch
    {
        SqlTypeKind.Decimal => IsApproximated(type) ? "DOUBLE" : $"DECIMAL({Math.Min(type.Precision, MaxPrecision)}, {type.Scale})",
        SqlTypeKind.Bytes => "BLOB",
        SqlTypeKind.Array => $"{NameOf(type.Element, spell)}[]",
        SqlTypeKind.Map => $"MAP({NameOf(type.Key)}, {NameOf(type.Value, spell)})",

        // DuckDB has no struct without fields. All that such a value says is that it is present.
        SqlTypeKind.Struct when type.Fields.IsEmpty => "BOOLEAN",
        SqlTypeKind.Struct => $"STRUCT({string.Join(", ", Distinguish(type.Fields.Select(field => spell?.Invoke(field.Name) ?? field.Name))
            .Zip(type.Fields, (name, field) => $"{Quote(name)} {NameOf(field.Type, spell)}"))})",
        _ => type.BaseName,
    };

    /// <summary>Numbers the names that differ only in case, since DuckDB ignores case, and names an empty one.</summary>
    public static List<string> Distinguish(IEnumerable<string> names)
    {
        var taken = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "" };
        return [.. names.Select(name => Enumerable.Range(0, int.MaxValue).Select(n => n == 0 ? name : $"{name}_{n}").First(taken.Add))];
    }
}
