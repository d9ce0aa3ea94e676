using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>The last row that was read, and its form as the Java connector's offset.</summary>
/// <param name="Timestamp">Microseconds since 1970, in the column's own zone.</param>
internal readonly record struct TableCursor(long? Timestamp, long? Id)
{
    private const string IdKey = "incrementing";
    private const string MillisecondsKey = "timestamp";
    private const string NanosecondsKey = "timestamp_nanos";

    // Present only for a local time that the zone skips, which no instant represents.
    private const string LocalKey = "timestamp_local_micros";

    /// <exception cref="ArgumentException">The offset is invalid.</exception>
    public static TableCursor FromOffset(IReadOnlyDictionary<string, object?> offset, TimeZoneInfo zone)
    {
        if (offset.Any(static member => member is not (IdKey or MillisecondsKey or NanosecondsKey or LocalKey, long or null)))
        {
            throw new ArgumentException($"An offset may have only the integers {IdKey}, {MillisecondsKey} and {NanosecondsKey}.");
        }

        if (Get(MillisecondsKey) is not { } milliseconds)
        {
            return new(null, Get(IdKey));
        }

        var utc = SqlTime.Multiply(milliseconds, 1000);
        var subMillisecond = SqlTime.IsInfinite(utc) ? 0 : (Get(NanosecondsKey) ?? 0) / 1000 % 1000;
        return new(Get(LocalKey) ?? SqlTime.ToLocal(utc + subMillisecond, zone), Get(IdKey));

        long? Get(string key) => (long?)offset.GetValueOrDefault(key);
    }

    public Dictionary<string, object?> ToOffset(TimeZoneInfo zone)
    {
        var offset = new Dictionary<string, object?>();
        if (Id is { } id)
        {
            offset[IdKey] = id;
        }

        if (Timestamp is { } local)
        {
            var utc = SqlTime.ToUtc(local, zone);
            offset[MillisecondsKey] = SqlTime.FloorDivide(utc, 1000);
            offset[NanosecondsKey] = (utc - SqlTime.Truncate(utc, SqlTime.Second)) * 1000;
            if (SqlTime.ToLocal(utc, zone) != local)
            {
                offset[LocalKey] = local;
            }
        }

        return offset;
    }
}
