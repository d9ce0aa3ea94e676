using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;

namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>What the numbers in a SQLite column count. The column's type names it, as in <c>NUMERIC EPOCH_MILLIS</c>.</summary>
internal sealed record SqlTimeUnit(string Name, long Micros, ValueDomain Domain)
{
    private static readonly SqlTimeUnit[] All =
    [
        new("EPOCH_DAYS", EpochMicros.Day, new(DomainKind.Date)),
        new("EPOCH_MILLIS", 1000, new(DomainKind.Timestamp, Scale: 3)),
        new("EPOCH_MICROS", 1, new(DomainKind.Timestamp, Scale: 6)),
        new("MILLIS", 1000, new(DomainKind.Duration, Scale: 3)),
        new("MICROS", 1, new(DomainKind.Duration, Scale: 6)),
    ];

    public static SqlTimeUnit? Parse(string type) => Array.Find(All, unit => type.Split(' ').Contains(unit.Name));

    /// <summary>Returns the finest unit for a domain of dates or times.</summary>
    public static SqlTimeUnit FinestFor(ValueDomain domain) => Find(domain.HasDate, 1)!;

    /// <summary>Returns the unit of a type's numbers, or null if they are not dates or times.</summary>
    public static SqlTimeUnit? Of(ConnectSchema schema) =>
        LogicalTypes.KindOf(schema) is var kind && (kind.HasDate() || kind == LogicalKind.Time) && schema.Type != ConnectType.String
            ? Find(kind.HasDate(), schema.LogicalType == ConnectLogicalType.None ? LogicalTypes.ToMicros(schema, 1L) : 1000)
            : null;

    private static SqlTimeUnit? Find(bool hasDate, long micros) =>
        Array.Find(All, unit => unit.Domain.HasDate == hasDate && unit.Micros == micros);
}
