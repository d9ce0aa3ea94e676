using System.Collections.Immutable;
using System.Globalization;

namespace ActorBroker.Connect;

/// <summary>A field of a struct schema.</summary>
public readonly record struct ConnectField(string Name, ConnectSchema Schema);

/// <summary>
/// An immutable schema, compared by content. Derive one using <c>with</c>:
/// <c>ConnectSchema.Struct([new("id", ConnectSchema.Int64)]) with { Name = "Order" }</c>. Reuse instances across
/// records, since caches compare references first.
/// </summary>
public sealed record ConnectSchema
{
    private const string LogicalPrefix = "org.apache.kafka.connect.data.";

    private readonly Dictionary<string, int>? indexes;
    private object? defaultValue;
    private ConnectSchema? optional;
    private int hash;

    private ConnectSchema(ConnectType type) => Type = type;

    private ConnectSchema(ImmutableArray<ConnectField> fields)
    {
        (Type, Fields, indexes) = (ConnectType.Struct, fields, new(fields.Length));
        foreach (var (name, schema) in fields)
        {
            if (string.IsNullOrEmpty(name) || schema is null)
            {
                throw new ConnectDataException("Each field of a struct needs a name and a schema.");
            }

            if (!indexes.TryAdd(name, indexes.Count))
            {
                throw new ConnectDataException($"A struct cannot have two fields named '{name}'.");
            }
        }
    }

    // Used by `with`. Leaves out the cached hash and optional variant.
    private ConnectSchema(ConnectSchema other)
    {
        (Type, IsOptional, Name, Version, Doc) = (other.Type, other.IsOptional, other.Name, other.Version, other.Doc);
        (Fields, KeySchema, ValueSchema, Parameters) = (other.Fields, other.KeySchema, other.ValueSchema, other.Parameters);
        (indexes, defaultValue, Target) = (other.indexes, other.defaultValue, other.Target);
    }

    /// <summary>Gets the required int8 schema.</summary>
    public static ConnectSchema Int8 { get; } = new(ConnectType.Int8);

    /// <summary>Gets the required int16 schema.</summary>
    public static ConnectSchema Int16 { get; } = new(ConnectType.Int16);

    /// <summary>Gets the required int32 schema.</summary>
    public static ConnectSchema Int32 { get; } = new(ConnectType.Int32);

    /// <summary>Gets the required int64 schema.</summary>
    public static ConnectSchema Int64 { get; } = new(ConnectType.Int64);

    /// <summary>Gets the required float32 schema.</summary>
    public static ConnectSchema Float32 { get; } = new(ConnectType.Float32);

    /// <summary>Gets the required float64 schema.</summary>
    public static ConnectSchema Float64 { get; } = new(ConnectType.Float64);

    /// <summary>Gets the required boolean schema.</summary>
    public static ConnectSchema Boolean { get; } = new(ConnectType.Boolean);

    /// <summary>Gets the required string schema.</summary>
    public static ConnectSchema String { get; } = new(ConnectType.String);

    /// <summary>Gets the required bytes schema.</summary>
    public static ConnectSchema Bytes { get; } = new(ConnectType.Bytes);

    /// <summary>Gets the required Date schema, whose values are <see cref="ConnectInstant"/>.</summary>
    public static ConnectSchema Date { get; } = Int32 with { Name = LogicalPrefix + "Date", Version = 1 };

    /// <summary>Gets the required Time schema, whose values are <see cref="ConnectInstant"/>.</summary>
    public static ConnectSchema Time { get; } = Int32 with { Name = LogicalPrefix + "Time", Version = 1 };

    /// <summary>Gets the required Timestamp schema, whose values are <see cref="ConnectInstant"/>.</summary>
    public static ConnectSchema Timestamp { get; } = Int64 with { Name = LogicalPrefix + "Timestamp", Version = 1 };

    /// <summary>Gets the type.</summary>
    public ConnectType Type { get; }

    /// <summary>Gets the logical type that <see cref="Name"/> selects.</summary>
    public ConnectLogicalType LogicalType { get; private init; }

    /// <summary>Gets whether a value may be null. The default is false.</summary>
    public bool IsOptional { get; init; }

    /// <summary>Gets the name, if any.</summary>
    public string? Name
    {
        get;
        init
        {
            field = value;
            IsChangeEvent = Type == ConnectType.Struct && value.AsSpan(value?.LastIndexOf('.') is > 0 and var dot ? dot : 0)
                is ".Envelope" or ".Value" or ".Key";
            LogicalType = value switch
            {
                LogicalPrefix + "Decimal" => ConnectLogicalType.Decimal,
                LogicalPrefix + "Date" => ConnectLogicalType.Date,
                LogicalPrefix + "Time" => ConnectLogicalType.Time,
                LogicalPrefix + "Timestamp" => ConnectLogicalType.Timestamp,
                _ => ConnectLogicalType.None,
            };
        }
    }

    /// <summary>Gets the version, if any.</summary>
    public int? Version { get; init; }

    /// <summary>Gets the description, if any.</summary>
    public string? Doc { get; init; }

    /// <summary>Gets the parameters, in the order in which converters write them. The default is none.</summary>
    public ImmutableArray<KeyValuePair<string, string>> Parameters { get; init; } = [];

    /// <summary>Gets the value that replaces null, if any. A struct needs only the same fields as this schema.</summary>
    public object? Default
    {
        // A default struct is built before the schema that holds it, so it is bound to that schema on first use.
        get => defaultValue is ConnectStruct value && !ReferenceEquals(value.Schema, this)
            ? defaultValue = new ConnectStruct(this, value.Values.ToArray())
            : defaultValue;
        init => defaultValue = value;
    }

    /// <summary>Gets the fields of a struct. Other types have none.</summary>
    /// <remarks>Where a struct contains itself, the inner schema has no fields. Use the value's own schema there.</remarks>
    public ImmutableArray<ConnectField> Fields { get; } = [];

    /// <summary>Gets the schema of a map's keys. Null means that they are schemaless.</summary>
    public ConnectSchema? KeySchema { get; private init; }

    /// <summary>Gets the schema of an array's elements or a map's values. Null means that they are schemaless.</summary>
    public ConnectSchema? ValueSchema { get; private init; }

    /// <summary>Gets the scale of a Decimal.</summary>
    /// <exception cref="ConnectDataException">The parameter is missing or is not an integer.</exception>
    public int Scale => int.TryParse(GetParameter("scale"), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var scale)
        ? scale
        : throw new ConnectDataException("A Decimal schema needs an integer parameter named 'scale'.");

    /// <summary>Gets the enclosing struct that this schema refers to, if it is recursive.</summary>
    internal RecursionTarget? Target { get; init; }

    /// <summary>
    /// Gets whether this is a change event, its row or its key, by Debezium's names for them. A null in one is the database's NULL, which
    /// only an explicit setting replaces with the column's default.
    /// </summary>
    internal bool IsChangeEvent { get; private init; }

    /// <summary>Gets the schema that the values have.</summary>
    internal ConnectSchema Resolved => Target?.Schema ?? this;

    /// <summary>Returns the required schema of a type other than array, map and struct.</summary>
    public static ConnectSchema Primitive(ConnectType type) => type switch
    {
        ConnectType.Int8 => Int8,
        ConnectType.Int16 => Int16,
        ConnectType.Int32 => Int32,
        ConnectType.Int64 => Int64,
        ConnectType.Float32 => Float32,
        ConnectType.Float64 => Float64,
        ConnectType.Boolean => Boolean,
        ConnectType.String => String,
        ConnectType.Bytes => Bytes,
        _ => throw new ArgumentOutOfRangeException(nameof(type), type, "The type is not primitive."),
    };

    /// <summary>Creates a required Decimal schema, whose values are <see cref="ConnectDecimal"/>.</summary>
    public static ConnectSchema Decimal(int scale) =>
        Bytes with { Name = LogicalPrefix + "Decimal", Version = 1, Parameters = [new("scale", FormattableString.Invariant($"{scale}"))] };

    /// <summary>Creates a required array schema.</summary>
    public static ConnectSchema Array(ConnectSchema? items) => new(ConnectType.Array) { ValueSchema = items };

    /// <summary>Creates a required map schema.</summary>
    public static ConnectSchema Map(ConnectSchema? keys, ConnectSchema? values) =>
        new(ConnectType.Map) { KeySchema = keys, ValueSchema = values };

    /// <summary>Creates a required struct schema.</summary>
    /// <exception cref="ConnectDataException">A field name is empty or repeated.</exception>
    public static ConnectSchema Struct(params IEnumerable<ConnectField> fields) => new(fields.ToImmutableArray());

    /// <summary>Returns the optional variant of this schema, which is cached.</summary>
    public ConnectSchema Optional() => IsOptional ? this : optional ??= this with { IsOptional = true };

    /// <summary>Returns a copy in which a parameter is replaced or appended.</summary>
    public ConnectSchema WithParameter(string name, string value) => this with
    {
        Parameters = GetParameter(name) is { } old
            ? Parameters.Replace(new(name, old), new(name, value))
            : Parameters.Add(new(name, value)),
    };

    /// <summary>Returns a parameter, or null if it is not set.</summary>
    public string? GetParameter(string name)
    {
        foreach (var parameter in Parameters)
        {
            if (parameter.Key == name)
            {
                return parameter.Value;
            }
        }

        return null;
    }

    /// <summary>Returns the position of a field, or -1 if there is no such field.</summary>
    public int IndexOf(string name) => indexes is not null && indexes.TryGetValue(name, out var index) ? index : -1;

    /// <summary>Checks a value, and everything in it, against this schema.</summary>
    /// <exception cref="ConnectDataException">The value does not match.</exception>
    public void Validate(object? value) => ConnectValidation.Check(this, value, null);

    public bool Equals(ConnectSchema? other) => ReferenceEquals(this, other) || (other is not null && HasContentOf(other));

    public override int GetHashCode()
    {
        if (hash == 0)
        {
            var combined = HashCode.Combine(Type, IsOptional, Name, Version, Doc, KeySchema, ValueSchema);
            hash = Fields.Aggregate(combined, HashCode.Combine) | 1;
        }

        return hash;
    }

    public override string ToString() => Name ?? Type.ToString().ToLowerInvariant();

    /// <summary>Returns whether a null field reads as its default, given <c>replace.null.with.default</c> if that is set.</summary>
    internal bool ReplacesNull(int index, bool? setting) => setting ?? !(IsChangeEvent && Fields[index].Schema.IsOptional);

    private bool HasContentOf(ConnectSchema other) =>
        GetHashCode() == other.GetHashCode()
        && (Type, IsOptional, Name, Version, Doc) == (other.Type, other.IsOptional, other.Name, other.Version, other.Doc)
        && Target == other.Target
        && KeySchema == other.KeySchema
        && ValueSchema == other.ValueSchema
        && Fields.AsSpan().SequenceEqual(other.Fields.AsSpan())
        && Parameters.Length == other.Parameters.Length
        && Parameters.All(parameter => other.GetParameter(parameter.Key) == parameter.Value)
        && (defaultValue is ConnectStruct left && other.defaultValue is ConnectStruct right
            ? left.Values.SequenceEqual(right.Values, ConnectValueComparer.Instance)
            : ConnectValueComparer.Instance.Equals(defaultValue, other.defaultValue));
}
