using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Validates written types and resolves the names in them.</summary>
internal static class SqlTypeResolver
{
    // Custom types can refer to each other, so a short statement can describe a huge type.
    private const int MaxMembers = 10_000;
    private const int MaxDepth = 100;

    private static readonly string[] Names =
        ["BOOLEAN", "INT", "INTEGER", "BIGINT", "DOUBLE", "DECIMAL", "STRING", "VARCHAR", "BYTES", "DATE", "TIME", "TIMESTAMP"];

    public static SqlType Resolve(SqlTypeSyntax syntax, Func<string, SqlType?>? findType = null) => CheckSize(
        syntax switch
        {
            NamedTypeSyntax named => SqlType.FindPrimitive(named.Name) ?? findType?.Invoke(named.Name) ?? throw Unknown(named),
            DecimalTypeSyntax number => Decimal(number.Precision, number.Scale, number.Span),
            ArrayTypeSyntax array => SqlType.Array(Resolve(array.Element, findType)),
            MapTypeSyntax map => SqlType.Map(Resolve(map.Key, findType), Resolve(map.Value, findType)),
            StructTypeSyntax type => Struct([.. type.Fields.Select(f => new SqlField(f.Name, Resolve(f.Type, findType)))], type.Span),
            _ => throw new ArgumentOutOfRangeException(nameof(syntax)),
        },
        syntax.Span);

    public static SqlType Decimal(int precision, int scale, SqlSpan span) =>
        precision is >= 1 and <= SqlDecimal.MaxPrecision && scale >= 0 && scale <= precision
            ? SqlType.Decimal(precision, scale)
            : throw new SqlException(
                $"DECIMAL({precision}, {scale}) is not valid. Use a precision from 1 to {SqlDecimal.MaxPrecision} "
                + "and a scale from 0 to the precision.",
                span);

    public static SqlType Struct(SqlField[] fields, SqlSpan span) =>
        fields.CountBy(field => field.Name).FirstOrDefault(count => count.Value > 1).Key is { } name
            ? throw new SqlException($"The STRUCT has more than one field named {name}. Rename or remove one.", span)
            : SqlType.Struct(fields);

    /// <summary>Returns the type if it is small enough to process recursively.</summary>
    public static SqlType CheckSize(SqlType type, SqlSpan span)
    {
        var members = 0;
        return Fits(type, 0)
            ? type
            : throw new SqlException($"The type is too large. Use at most {MaxMembers} members and {MaxDepth} levels.", span);

        bool Fits(SqlType member, int depth) => member.Kind == SqlTypeKind.Null
            || (++members <= MaxMembers && depth <= MaxDepth && Fits(member.Key, depth + 1) && Fits(member.Element, depth + 1)
                && member.Fields.All(field => Fits(field.Type, depth + 1)));
    }

    private static SqlException Unknown(NamedTypeSyntax type)
    {
        var hint = type.Name switch
        {
            "TEXT" or "CHAR" => " Use STRING.",
            "FLOAT" or "REAL" => " Use DOUBLE.",
            "LONG" => " Use BIGINT.",
            "BOOL" => " Use BOOLEAN.",
            "DATETIME" => " Use TIMESTAMP.",
            "DECIMAL" or "NUMERIC" => " Use DECIMAL(precision, scale).",
            _ => SqlSuggestions.DidYouMean(type.Name, Names),
        };
        return new($"Unknown type {type.Name}.{hint}", type.Span);
    }
}
