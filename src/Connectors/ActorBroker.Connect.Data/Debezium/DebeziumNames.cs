namespace ActorBroker.Connect.Data.Debezium;

/// <summary>The schema names of Debezium's logical types. <see cref="LogicalTypes"/> gives their meaning.</summary>
internal static class DebeziumNames
{
    public const string Date = TimePrefix + "Date";
    public const string IsoDate = TimePrefix + "IsoDate";
    public const string Time = TimePrefix + "Time";
    public const string MicroTime = TimePrefix + "MicroTime";
    public const string NanoTime = TimePrefix + "NanoTime";
    public const string IsoTime = TimePrefix + "IsoTime";
    public const string ZonedTime = TimePrefix + "ZonedTime";
    public const string Timestamp = TimePrefix + "Timestamp";
    public const string MicroTimestamp = TimePrefix + "MicroTimestamp";
    public const string NanoTimestamp = TimePrefix + "NanoTimestamp";
    public const string IsoTimestamp = TimePrefix + "IsoTimestamp";
    public const string ZonedTimestamp = TimePrefix + "ZonedTimestamp";
    public const string MicroDuration = TimePrefix + "MicroDuration";
    public const string NanoDuration = TimePrefix + "NanoDuration";
    public const string Interval = TimePrefix + "Interval";
    public const string Year = TimePrefix + "Year";

    public const string VariableScaleDecimal = DataPrefix + "VariableScaleDecimal";
    public const string Uuid = DataPrefix + "Uuid";
    public const string Json = DataPrefix + "Json";
    public const string Xml = DataPrefix + "Xml";
    public const string Bits = DataPrefix + "Bits";
    public const string Enum = DataPrefix + "Enum";
    public const string EnumSet = DataPrefix + "EnumSet";
    public const string Point = DataPrefix + "geometry.Point";
    public const string Circle = DataPrefix + "geometry.Circle";
    public const string Line = DataPrefix + "geometry.Line";
    public const string Geometry = DataPrefix + "geometry.Geometry";
    public const string Geography = DataPrefix + "geometry.Geography";

    private const string TimePrefix = "io.debezium.time.";
    private const string DataPrefix = "io.debezium.data.";
}
