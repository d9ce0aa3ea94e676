using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Writes nested values as the text of PostgreSQL's hstore and geometric types.</summary>
internal static class PostgresLiterals
{
    private const int WkbLineString = 2;
    private const int WkbPolygon = 3;

    /// <summary>Returns null if the type has no such text, or the value does not have the type's shape.</summary>
    /// <param name="castType">The column's type, which can be qualified, or an array of the value's type.</param>
    public static string? Of(object value, string? castType) => value is not (ConnectStruct or ConnectMap or string and ['{', ..])
        ? null
        : castType.AsSpan(castType?.LastIndexOf('.') + 1 ?? 0).TrimEnd("[]") switch
        {
            "hstore" => Hstore(value),
            "point" => Point(value),
            "circle" when Point(Member(value, "center")) is { } center => $"<{center},{Number(value, "radius")}>",
            "line" when Member(value, "a") is not null => $"{{{Number(value, "a")},{Number(value, "b")},{Number(value, "c")}}}",
            "box" when Points(value) is [var corner, _, var opposite, _, _] => $"{corner},{opposite}",
            "lseg" when Points(value) is [var start, var end] => $"[{start},{end}]",
            "path" when Points(value) is { } points =>
                Member(Member(value, "extensions"), "closed") is "true" ? $"({string.Join(',', points)})" : $"[{string.Join(',', points)}]",
            // WKB repeats the first point to close a ring.
            "polygon" when Points(value) is [_, _, ..] points => $"({string.Join(',', points[..^1])})",
            "geometry" or "geography" when WkbOf(value) is { } wkb =>
                (Member(value, "srid") is { } srid ? $"SRID={JavaText.Of(srid)};" : "") + Convert.ToHexString(wkb),
            _ => null,
        };

    /// <summary>Returns a field of a struct, or an entry of the map that JSON without a schema makes of it.</summary>
    public static object? Member(object? value, string name) => value switch
    {
        ConnectStruct fields when fields.Schema.IndexOf(name) is >= 0 and var index => fields[index],
        ConnectMap map => map[name],
        _ => null,
    };

    /// <summary>Returns a member that is bytes, or their base64 text in JSON without a schema.</summary>
    public static byte[]? BytesOf(object? value, string name) => Member(value, name) switch
    {
        string text when System.Buffers.Text.Base64.IsValid(text) => Convert.FromBase64String(text),
        var other => other as byte[],
    };

    public static string Quote(string text) => $"\"{text.Replace(@"\", @"\\").Replace("\"", "\\\"")}\"";

    private static byte[]? WkbOf(object value) => BytesOf(value, "wkb");

    private static string? Hstore(object value)
    {
        var entries = value switch
        {
            ConnectMap map => map.Select(static entry => (JavaText.Of(entry.Key), TextOf(entry.Value))),
            ConnectStruct row => row.Schema.Fields.Select((field, index) => (field.Name, TextOf(row[index]))),
            _ => ParseObject((string)value),
        };
        return entries is null
            ? null
            : string.Join(',', entries.Select(static entry => $"{Quote(entry.Item1)}=>{(entry.Item2 is { } text ? Quote(text) : "NULL")}"));

        static string? TextOf(object? value) => value is ConnectMap or ConnectStruct or byte[] or IReadOnlyList<object?>
            ? throw new ConnectDataException("An hstore cannot hold nested values or bytes. Use a JSON column.")
            : value is null ? null : JavaText.Of(value);
    }

    /// <summary>Reads what <c>hstore.handling.mode=json</c> writes. Other text is already an hstore.</summary>
    private static IEnumerable<(string, string?)>? ParseObject(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return [.. json.RootElement.EnumerateObject()
                .Select(static member => (member.Name, member.Value.ValueKind == JsonValueKind.Null ? null : member.Value.ToString()))];
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? Point(object? value) => value switch
    {
        ConnectStruct { Values: [double x, double y, ..] } => Point(x, y),
        ConnectMap map when map["x"] is not null => $"({Number(map, "x")},{Number(map, "y")})",
        _ => null,
    };

    private static string Point(double x, double y) => FormattableString.Invariant($"({x},{y})");

    private static string? Number(object value, string name) => Convert.ToString(Member(value, name), CultureInfo.InvariantCulture);

    /// <summary>Returns the points of a little-endian line string, or of a polygon without holes.</summary>
    private static string[]? Points(object value)
    {
        const int PointBytes = 2 * sizeof(double);
        var wkb = WkbOf(value);
        var start = wkb switch
        {
            [1, WkbLineString, 0, 0, 0, _, _, _, _, ..] => 9,
            [1, WkbPolygon, 0, 0, 0, 1, 0, 0, 0, _, _, _, _, ..] => 13,
            _ => 0,
        };
        return start == 0 || (wkb!.Length - start) % PointBytes != 0 ? null : [.. wkb.Skip(start).Chunk(PointBytes).Select(static point =>
            Point(BinaryPrimitives.ReadDoubleLittleEndian(point), BinaryPrimitives.ReadDoubleLittleEndian(point.AsSpan(sizeof(double)))))];
    }
}
