using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>The names with which Confluent's converter carries Protobuf's types in Connect schemas.</summary>
internal static class ConnectProtobufNames
{
    public const string EnumParameter = "io.confluent.connect.protobuf.Enum";
    public const string TagParameter = "io.confluent.connect.protobuf.Tag";
    public const string TypeParameter = "io.confluent.connect.protobuf.Type";
    public const string PrecisionParameter = "connect.decimal.precision";
    public const string UnionPrefix = "io.confluent.connect.protobuf.Union.";
    public const string WrappersFile = "google/protobuf/wrappers.proto";

    /// <summary>Indexed by <see cref="ConnectLogicalType"/>.</summary>
    public static readonly string[] LogicalMessages =
        ["", "confluent.type.Decimal", "google.type.Date", "google.type.TimeOfDay", "google.protobuf.Timestamp"];

    public static ConnectLogicalType LogicalTypeOf(ProtobufType type) =>
        (ConnectLogicalType)Math.Max(0, Array.IndexOf(LogicalMessages, type.FullName[1..]));

    public static bool IsWrapper(ProtobufType type) => type.WellKnown?.File.Name == WrappersFile && type.Fields.ContainsKey(1);

    public static bool IsUnion(ConnectSchema schema) => schema.Name?.StartsWith(UnionPrefix, StringComparison.Ordinal) == true;

    public static string Identifier(string name, ProtobufConverterOptions options)
    {
        var scrubbed = options.ScrubInvalidNames ? ConnectAvroNames.Scrub(name.StartsWith('_') ? "x" + name : name) : name;
        return ProtoLiterals.IsIdentifier(scrubbed)
            ? scrubbed
            : throw new ConnectDataException($"'{name}' is not a valid Protobuf name. Rename it, or set scrub.invalid.names=true.");
    }
}
