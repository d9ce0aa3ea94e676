using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Wire;
using static ActorBroker.Connectors.MySql.Values.MySqlCharsets;
using static ActorBroker.Connectors.MySql.Values.MySqlMapping;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Maps text, bytes, and the types that the server stores as bytes.</summary>
internal static class MySqlStringMappings
{
    private static readonly ConnectSchema Srid = ConnectSchema.Int32.Optional();

    private static readonly ConnectSchema Point = DebeziumSchemas.Define(
        "io.debezium.data.geometry.Point",
        ("x", ConnectSchema.Float64), ("y", ConnectSchema.Float64), ("wkb", ConnectSchema.Bytes.Optional()), ("srid", Srid)) with
    {
        Doc = "Geometry (POINT)",
    };

    private static readonly ConnectSchema Geometry = DebeziumSchemas.Define(
        "io.debezium.data.geometry.Geometry",
        ("wkb", ConnectSchema.Bytes), ("srid", Srid),
        ("extensions", ConnectSchema.Map(ConnectSchema.String, ConnectSchema.String).Optional())) with
    {
        Version = 2,
        Doc = "Geometry",
    };

    public static MySqlMapping Of(MySqlColumn column, MySqlValueModes modes) => column.Type.Kind switch
    {
        MySqlTypeKind.Text when column.Charset != "binary" =>
            new(ConnectSchema.String, Utf8, stored => BindString(stored, DecoderOf(column.Charset).Invoke, isPadded: false)),
        MySqlTypeKind.Enum => Enum([.. column.Labels]),
        MySqlTypeKind.Set => Set([.. column.Labels]),

        // MariaDB's JSON is text.
        MySqlTypeKind.Json => new(Named(ConnectSchema.String, "data.Json"), Utf8, stored =>
            stored.Type == StoredType.Json ? BinaryJson.ToText : BindString(stored, DecoderOf(column.Charset).Invoke, isPadded: false)),
        MySqlTypeKind.Point or MySqlTypeKind.Geometry => Shape(column.Type.Kind == MySqlTypeKind.Point, column.IsOptional),
        MySqlTypeKind.Uuid =>
            Fixed(Named(ConnectSchema.String, "data.Uuid"), 16, Utf8, static bytes => new Guid(bytes, bigEndian: true).ToString()),
        MySqlTypeKind.Inet4 or MySqlTypeKind.Inet6 => Fixed(
            ConnectSchema.String,
            column.Type.Kind == MySqlTypeKind.Inet4 ? 4 : 16,
            static text => IPAddress.Parse(text).ToString(),
            static bytes => new IPAddress(bytes).ToString()),
        MySqlTypeKind.Vector => Bytes(
            Named(ConnectSchema.Array(ConnectSchema.Float32), "data.FloatVector"),
            static bytes => Array.ConvertAll(MemoryMarshal.Cast<byte, float>(bytes).ToArray(), static object? (part) => part)),
        _ => Bytes(modes.Binaries == "bytes" ? ConnectSchema.Bytes : ConnectSchema.String, modes.Binaries switch
        {
            "hex" => static bytes => Convert.ToHexStringLower(bytes),
            "base64" => static bytes => Convert.ToBase64String(bytes),
            "base64-url-safe" => static bytes => Convert.ToBase64String(bytes).Replace('+', '-').Replace('/', '_'),
            _ => static bytes => bytes.ToArray(),
        }),
    };

    /// <param name="isPadded">Whether to restore the trailing zeros of a fixed length, which the binlog omits.</param>
    private static CellDecoder? BindString(StoredColumn column, CellDecoder decode, bool isPadded) => column.Type switch
    {
        StoredType.Char when isPadded => bytes =>
            bytes.Length <= column.Length ? decode([.. bytes, .. new byte[column.Length - bytes.Length]]) : throw Invalid("BINARY"),
        StoredType.Char or StoredType.VarChar or StoredType.Blob or StoredType.Vector => decode,
        StoredType.CompressedBlob or StoredType.CompressedVarChar => bytes => decode(MariaDbCompression.InflateColumn(bytes)),
        _ => null,
    };

    private static MySqlMapping Bytes(ConnectSchema schema, CellDecoder decode) =>
        new(schema, decode, stored => BindString(stored, decode, isPadded: true));

    private static MySqlMapping Fixed(ConnectSchema schema, int size, CellDecoder fromText, CellDecoder fromBytes) =>
        new(schema, fromText, stored => stored.Type == StoredType.Char && stored.Length == size
            ? BindString(stored, fromBytes, true)
            : null);

    private static ConnectSchema Choice(string name, string[] labels) =>
        Named(ConnectSchema.String, name)
            .WithParameter("allowed", string.Join(',', labels.Select(static label => label.Replace(",", "\\,"))));

    private static MySqlMapping Enum(string[] labels) => new(Choice("data.Enum", labels), Utf8, When(StoredType.Enum, stored =>
        PacketCursor.LittleEndian(stored) is not 0 and var number
            ? number <= (ulong)labels.Length ? labels[number - 1] : throw Invalid("ENUM")
            : ""));

    private static MySqlMapping Set(string[] labels) => new(Choice("data.EnumSet", labels), Utf8, When(StoredType.Set, stored =>
        PacketCursor.LittleEndian(stored) is var bits && (labels.Length >= 64 || bits >> labels.Length == 0)
            ? string.Join(',', labels.Where((_, index) => ((bits >> index) & 1) != 0))
            : throw Invalid("SET")));

    // The server stores the SRID, and then the shape in the OGC's well-known binary format (WKB).
    private static MySqlMapping Shape(bool isPoint, bool isOptional)
    {
        const int SridBytes = 4, PointBytes = 21;
        var schema = (isPoint ? Point : Geometry) with { IsOptional = isOptional };
        return new(schema, Read, When(StoredType.Geometry, Read)) { FromDefault = static _ => null };

        object Read(ReadOnlySpan<byte> stored)
        {
            if (stored.Length < SridBytes + (isPoint ? PointBytes : 1))
            {
                throw new ConnectDataException("The geometry is empty or damaged.");
            }

            var wkb = stored[SridBytes..].ToArray();
            int? srid = BinaryPrimitives.ReadInt32LittleEndian(stored) is not 0 and var id ? id : null;
            return new ConnectStruct(schema, isPoint ? [Coordinate(wkb, 5), Coordinate(wkb, 13), wkb, srid] : [wkb, srid, null]);
        }

        static double Coordinate(byte[] wkb, int at) =>
            wkb[0] == 0 ? BinaryPrimitives.ReadDoubleBigEndian(wkb.AsSpan(at)) : BinaryPrimitives.ReadDoubleLittleEndian(wkb.AsSpan(at));
    }

    private static InvalidDataException Invalid(string type) => new($"A value does not fit the definition of its {type} column.");
}
