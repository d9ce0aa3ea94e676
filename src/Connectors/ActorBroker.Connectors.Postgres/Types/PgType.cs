namespace ActorBroker.Connectors.Postgres.Types;

internal enum PgTypeKind
{
    Base,
    Domain,
    Enum,
    Array,
    Composite,
}

/// <summary>A row of <c>pg_type</c>.</summary>
/// <param name="Inner">The base type of a domain, or the element type of an array.</param>
/// <param name="Modifier">The type modifier that a domain applies, or -1.</param>
internal sealed record PgType(string Name, PgTypeKind Kind, PgType? Inner = null, int Modifier = -1)
{
    /// <summary>PostgreSQL adds this to the modifiers of character and numeric types.</summary>
    private const int ModifierOffset = 4;

    /// <summary>Gets or sets an enum's current labels.</summary>
    public string[] Labels { get; set; } = [];

    /// <summary>Gets the labels seen so far, including those that have since been renamed.</summary>
    public HashSet<string> KnownLabels { get; } = [];

    /// <summary>Returns a column's length and scale as JDBC reports them.</summary>
    public (int Length, int Scale) Dimensions(int modifier)
    {
        if (Inner is not null)
        {
            return Inner.Dimensions(Kind == PgTypeKind.Domain ? Modifier : modifier);
        }

        var digits = modifier < 0 ? 6 : Math.Min(modifier & 0xFFFF, 6);
        var fraction = digits == 0 ? 0 : digits + 1;
        return Name switch
        {
            "bool" or "char" => (1, 0),
            "int2" => (5, 0),
            "int4" or "oid" => (10, 0),
            "int8" => (19, 0),
            "float4" => (8, 8),
            "float8" => (17, 17),
            "numeric" when modifier < 0 => (131089, 0),

            // The scale is a signed number of 11 bits.
            "numeric" => ((modifier - ModifierOffset) >> 16, (modifier - ModifierOffset) << 21 >> 21),
            "varchar" or "bpchar" when modifier >= 0 => (modifier - ModifierOffset, 0),
            "bit" or "varbit" when modifier >= 0 => (modifier, 0),
            "date" => (13, 0),
            "time" => (8 + fraction, digits),
            "timetz" => (14 + fraction, digits),
            "timestamp" => (22 + fraction, digits),
            "timestamptz" => (28 + fraction, digits),
            "interval" => (49, digits),
            _ => (int.MaxValue, 0),
        };
    }
}
