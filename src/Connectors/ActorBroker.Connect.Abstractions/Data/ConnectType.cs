namespace ActorBroker.Connect;

/// <summary>
/// The types of Connect's data model. Each member names the one CLR type that holds its values, with or without a
/// schema. Values are never widened. The logical types are the exceptions: see <see cref="ConnectLogicalType"/>.
/// </summary>
public enum ConnectType
{
    /// <summary>An <see cref="sbyte"/>.</summary>
    Int8,

    /// <summary>A <see cref="short"/>.</summary>
    Int16,

    /// <summary>An <see cref="int"/>.</summary>
    Int32,

    /// <summary>A <see cref="long"/>.</summary>
    Int64,

    /// <summary>A <see cref="float"/>.</summary>
    Float32,

    /// <summary>A <see cref="double"/>.</summary>
    Float64,

    /// <summary>A <see cref="bool"/>.</summary>
    Boolean,

    /// <summary>A <see cref="string"/>.</summary>
    String,

    /// <summary>A <c>byte[]</c>.</summary>
    Bytes,

    /// <summary>An <c>IReadOnlyList&lt;object?&gt;</c>, such as <c>object?[]</c> or <c>List&lt;string&gt;</c>.</summary>
    Array,

    /// <summary>A <see cref="ConnectMap"/>. A schemaless JSON object is one too.</summary>
    Map,

    /// <summary>A <see cref="ConnectStruct"/>.</summary>
    Struct,
}

/// <summary>
/// Kafka's logical types, which a schema selects by its name. Any other name, such as <c>io.debezium.time.Date</c>, is
/// <see cref="None"/>, and its values have the CLR type of the schema's <see cref="ConnectType"/>.
/// </summary>
public enum ConnectLogicalType
{
    /// <summary>Not a logical type.</summary>
    None,

    /// <summary>A <see cref="ConnectDecimal"/> with the schema's scale, serialized as bytes.</summary>
    Decimal,

    /// <summary>A <see cref="ConnectInstant"/> at midnight UTC, serialized as int32 days.</summary>
    Date,

    /// <summary>A <see cref="ConnectInstant"/> of 0 to 86,400,000 milliseconds, serialized as int32.</summary>
    Time,

    /// <summary>A <see cref="ConnectInstant"/>, serialized as int64 milliseconds.</summary>
    Timestamp,
}
