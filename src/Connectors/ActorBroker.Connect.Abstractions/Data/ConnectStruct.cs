namespace ActorBroker.Connect;

/// <summary>
/// The value of a struct schema, compared by content: <c>new ConnectStruct(schema) { ["id"] = 1L }</c>. The indexers
/// check what is assigned, and read a null field as its default. <see cref="Values"/> does not apply defaults.
/// </summary>
public sealed class ConnectStruct
{
    private readonly object?[] values;

    /// <summary>Creates a struct in which all fields are null.</summary>
    public ConnectStruct(ConnectSchema schema)
        : this(schema, new object?[schema.Fields.Length])
    {
    }

    /// <summary>Creates a struct that owns an array of values in field order. The values are not copied or checked.</summary>
    /// <exception cref="ConnectDataException">The schema is not a struct with that number of fields.</exception>
    public ConnectStruct(ConnectSchema schema, object?[] values)
    {
        if (schema.Type != ConnectType.Struct || schema.Fields.Length != values.Length)
        {
            throw new ConnectDataException($"The schema ({schema}) is not a struct with {values.Length} fields.");
        }

        (Schema, this.values) = (schema, values);
    }

    /// <summary>Gets the schema.</summary>
    public ConnectSchema Schema { get; }

    /// <summary>Gets the values in field order, without defaults.</summary>
    public ReadOnlySpan<object?> Values => values;

    /// <summary>Gets or sets a field by position. A null field reads as its default.</summary>
    /// <exception cref="ConnectDataException">The value does not match the field's schema.</exception>
    public object? this[int index]
    {
        get => values[index] ?? Schema.Fields[index].Schema.Default;
        set
        {
            ConnectValidation.Check(Schema.Fields[index].Schema, value, Schema.Fields[index].Name);
            values[index] = value;
        }
    }

    /// <summary>Gets or sets a field by name. A null field reads as its default.</summary>
    /// <exception cref="ConnectDataException">There is no such field, or the value does not match its schema.</exception>
    public object? this[string name]
    {
        get => this[Find(name)];
        set => this[Find(name)] = value;
    }

    /// <summary>Returns a field by name, without applying its default.</summary>
    /// <exception cref="ConnectDataException">There is no such field.</exception>
    public object? GetWithoutDefault(string name) => values[Find(name)];

    /// <summary>Returns a field as <see cref="ConnectSchema.ReplacesNull"/> decides.</summary>
    internal object? Get(int index, bool? replacesNull = null) =>
        values[index] ?? (Schema.ReplacesNull(index, replacesNull) ? this[index] : null);

    public override bool Equals(object? obj) =>
        obj is ConnectStruct other && Schema == other.Schema && Values.SequenceEqual(other.Values, ConnectValueComparer.Instance);

    public override int GetHashCode() => ConnectValueComparer.Instance.GetHashCode(values);

    private int Find(string name) =>
        Schema.IndexOf(name) is >= 0 and var index ? index : throw new ConnectDataException($"The struct has no field named '{name}'.");
}
