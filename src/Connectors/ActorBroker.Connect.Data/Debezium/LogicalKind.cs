namespace ActorBroker.Connect.Data.Debezium;

/// <summary>What a value of one of Kafka's or Debezium's logical types means, whatever its unit and representation.</summary>
internal enum LogicalKind
{
    /// <summary>The schema's type says everything. Names that only label text, such as Ltree, belong here.</summary>
    None,

    /// <summary>A decimal with the schema's scale. See <see cref="LogicalTypes.FixedDecimal"/>.</summary>
    Decimal,

    /// <summary>A struct in which each value has its own scale.</summary>
    VariableDecimal,

    Date,

    /// <summary>A time of day. MySQL's can be negative or exceed 24 hours.</summary>
    Time,

    /// <summary>A time of day with an offset, as ISO 8601 text.</summary>
    ZonedTime,

    /// <summary>A date and time without a zone. It counts from 1970 in the source's local time, so it must never be shifted.</summary>
    LocalTimestamp,

    /// <summary>A point in time: Kafka's Timestamp, or Debezium's ZonedTimestamp.</summary>
    Instant,

    /// <summary>An interval as a number, in which a month has 30.4375 days.</summary>
    Duration,

    /// <summary>An interval as ISO 8601 text, such as <c>P1Y2M3DT4H5M6.7S</c>.</summary>
    Interval,

    /// <summary>A year as an int32.</summary>
    Year,

    Uuid,

    Json,

    Xml,

    /// <summary>Little-endian bytes that can omit leading zeros. The parameter <c>length</c> is the number of bits.</summary>
    Bits,

    /// <summary>One of the labels in the parameter <c>allowed</c>.</summary>
    Enum,

    /// <summary>Comma-separated labels.</summary>
    EnumSet,

    /// <summary>A struct of x, y, wkb and srid.</summary>
    Point,

    /// <summary>A struct of center, which is a point, and radius.</summary>
    Circle,

    /// <summary>A struct of the coefficients a, b and c.</summary>
    Line,

    /// <summary>A geometry or geography: a struct that starts with wkb and srid.</summary>
    Geometry,
}
