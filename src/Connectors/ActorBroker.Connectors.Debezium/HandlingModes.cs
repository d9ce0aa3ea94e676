namespace ActorBroker.Connectors.Debezium;

internal enum DecimalHandling
{
    Precise,
    Double,
    String,
}

internal enum TemporalPrecision
{
    Adaptive,
    AdaptiveTimeMicroseconds,
    Connect,
    Isostring,
    Microseconds,
    Nanoseconds,
}

internal enum NameAdjustment
{
    None,
    Avro,
    AvroUnicode,
}
