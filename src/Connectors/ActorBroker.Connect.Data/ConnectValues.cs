namespace ActorBroker.Connect.Data;

/// <summary>Infers the types of values, and converts between logical types and the types that they are serialized as.</summary>
internal static class ConnectValues
{
    private static readonly object True = true;
    private static readonly object False = false;

    public static object Box(bool value) => value ? True : False;

    /// <summary>Returns the type of a schemaless value. Decimals and instants have none.</summary>
    public static ConnectType TypeOf(object value) => value switch
    {
        string => ConnectType.String,
        long => ConnectType.Int64,
        ConnectMap => ConnectType.Map,
        double => ConnectType.Float64,
        bool => ConnectType.Boolean,
        int => ConnectType.Int32,
        short => ConnectType.Int16,
        sbyte => ConnectType.Int8,
        float => ConnectType.Float32,
        ConnectStruct => ConnectType.Struct,
        byte[] => ConnectType.Bytes,
        IReadOnlyList<object?> => ConnectType.Array,
        _ => throw new ConnectDataException($"A value of type {value.GetType().Name} is not supported without a schema."),
    };

    public static string Describe(object? value) => value is null ? "null" : $"a value of type {value.GetType().Name}";

    public static byte[] Encode(ConnectSchema schema, ConnectDecimal value) => value.Scale == schema.Scale
        ? value.ToBytes()
        : throw new ConnectDataException($"A Decimal has the scale {value.Scale}, but its schema has the scale {schema.Scale}.");

    /// <summary>Returns the days of a Date, or the milliseconds of a Time or Timestamp.</summary>
    public static long Encode(ConnectSchema schema, ConnectInstant value) => schema.LogicalType switch
    {
        ConnectLogicalType.Date when value.Milliseconds % ConnectInstant.DayMs != 0 =>
            throw new ConnectDataException("A Date must not have a time of day."),
        ConnectLogicalType.Date => value.Days,
        ConnectLogicalType.Time => CheckTime(value.Milliseconds),
        _ => value.Milliseconds,
    };

    public static ConnectInstant Decode(ConnectSchema schema, long value) => schema.LogicalType switch
    {
        ConnectLogicalType.Date when value != (int)value => throw new ConnectDataException("The days of a Date must fit in an int32."),
        ConnectLogicalType.Date => ConnectInstant.FromDays((int)value),
        ConnectLogicalType.Time => new(CheckTime(value)),
        _ => new(value),
    };

    /// <summary>Returns what a null is serialized or read as: the schema's default, or null if the schema allows it.</summary>
    public static object? ResolveNull(ConnectSchema? schema, bool useDefault, string? field) =>
        (useDefault ? schema?.Default : null)
        ?? (schema is { IsOptional: false } ? throw ConnectValidation.Mismatch(schema, null, field) : (object?)null);

    private static long CheckTime(long milliseconds) => milliseconds is >= 0 and <= ConnectInstant.DayMs
        ? milliseconds
        : throw new ConnectDataException("A Time must be between 0 and 86,400,000 milliseconds.");
}
