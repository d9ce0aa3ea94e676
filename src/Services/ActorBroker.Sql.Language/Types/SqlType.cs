using System.Collections.Immutable;

namespace ActorBroker.Sql.Language.Types;

/// <summary>The kinds of <see cref="SqlType"/>. Numeric kinds are listed in the order in which they widen.</summary>
internal enum SqlTypeKind
{
    /// <summary>The type of the NULL literal. A column cannot have this type.</summary>
    Null,
    Boolean,
    Int,
    BigInt,
    Decimal,
    Double,
    String,
    Bytes,
    Date,
    Time,
    Timestamp,
    Array,
    Map,
    Struct,
}

/// <summary>A field of a STRUCT.</summary>
internal sealed record SqlField(string Name, SqlType Type);

/// <summary>A SQL type, compared by structure. <see cref="SqlValues"/> lists the .NET type of each kind's values.</summary>
internal sealed record SqlType
{
    private readonly SqlType? key;
    private readonly SqlType? member;

    private SqlType(SqlTypeKind kind, SqlType? member = null, SqlType? key = null)
    {
        Kind = kind;
        this.member = member;
        this.key = key;
    }

    public static SqlType Null { get; } = new(SqlTypeKind.Null);

    public static SqlType Boolean { get; } = new(SqlTypeKind.Boolean);

    public static SqlType Int { get; } = new(SqlTypeKind.Int);

    public static SqlType BigInt { get; } = new(SqlTypeKind.BigInt);

    public static SqlType Double { get; } = new(SqlTypeKind.Double);

    public static SqlType String { get; } = new(SqlTypeKind.String);

    public static SqlType Bytes { get; } = new(SqlTypeKind.Bytes);

    public static SqlType Date { get; } = new(SqlTypeKind.Date);

    public static SqlType Time { get; } = new(SqlTypeKind.Time);

    public static SqlType Timestamp { get; } = new(SqlTypeKind.Timestamp);

    public SqlTypeKind Kind { get; }

    public int Precision { get; private init; }

    public int Scale { get; private init; }

    public ImmutableArray<SqlField> Fields { get; private init; } = [];

    /// <summary>Gets the element type of an ARRAY, or <see cref="Null"/> if the type is not a collection.</summary>
    public SqlType Element => member ?? Null;

    /// <summary>Gets the key type of a MAP.</summary>
    public SqlType Key => key ?? Null;

    /// <summary>Gets the value type of a MAP.</summary>
    public SqlType Value => Element;

    public bool IsNumeric => Kind is >= SqlTypeKind.Int and <= SqlTypeKind.Double;

    public bool IsTemporal => Kind is SqlTypeKind.Date or SqlTypeKind.Time or SqlTypeKind.Timestamp;

    /// <summary>Gets whether the type is an ARRAY, a MAP or a STRUCT.</summary>
    public bool IsNested => Kind >= SqlTypeKind.Array;

    /// <summary>Gets the name without parameters, such as INTEGER or ARRAY.</summary>
    public string BaseName => Kind == SqlTypeKind.Int ? "INTEGER" : Kind.ToString().ToUpperInvariant();

    public static SqlType Decimal(int precision, int scale) => new(SqlTypeKind.Decimal) { Precision = precision, Scale = scale };

    public static SqlType Array(SqlType element) => new(SqlTypeKind.Array, element);

    public static SqlType Map(SqlType key, SqlType value) => new(SqlTypeKind.Map, value, key);

    public static SqlType Struct(params IEnumerable<SqlField> fields) => new(SqlTypeKind.Struct) { Fields = [.. fields] };

    /// <summary>Returns the parameterless type with an upper-case name, or null.</summary>
    public static SqlType? FindPrimitive(string name) => name switch
    {
        "BOOLEAN" => Boolean,
        "INT" or "INTEGER" => Int,
        "BIGINT" => BigInt,
        "DOUBLE" => Double,
        "STRING" or "VARCHAR" => String,
        "BYTES" => Bytes,
        "DATE" => Date,
        "TIME" => Time,
        "TIMESTAMP" => Timestamp,
        _ => null,
    };

    /// <summary>Returns whether the type or any type nested in it has the kind.</summary>
    public bool Contains(SqlTypeKind kind) =>
        Kind == kind || key?.Contains(kind) == true || member?.Contains(kind) == true || Fields.Any(field => field.Type.Contains(kind));

    /// <summary>Returns the position of a field, or -1.</summary>
    public int IndexOfField(string name, StringComparison comparison = StringComparison.Ordinal)
    {
        for (var i = 0; i < Fields.Length; i++)
        {
            if (Fields[i].Name.Equals(name, comparison))
            {
                return i;
            }
        }

        return -1;
    }

    public bool Equals(SqlType? other) => ReferenceEquals(this, other)
        || (other is not null && (Kind, Precision, Scale) == (other.Kind, other.Precision, other.Scale)
            && key == other.key && member == other.member && Fields.SequenceEqual(other.Fields));

    public override int GetHashCode() => HashCode.Combine(Kind, Precision, Scale, member, Fields.Length);

    /// <summary>Returns the type as SQL text.</summary>
    public override string ToString() => Kind switch
    {
        SqlTypeKind.Decimal => $"DECIMAL({Precision}, {Scale})",
        SqlTypeKind.Array => $"ARRAY<{Element}>",
        SqlTypeKind.Map => $"MAP<{Key}, {Value}>",
        SqlTypeKind.Struct => $"STRUCT<{string.Join(", ", Fields.Select(field => $"`{field.Name.Replace("`", "``")}` {field.Type}"))}>",
        _ => BaseName,
    };
}
