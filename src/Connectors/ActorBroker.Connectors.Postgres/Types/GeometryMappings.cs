using System.Globalization;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Postgres.Types;

/// <summary>Maps PostgreSQL's built-in geometric types. Shapes are in the OGC's well-known binary format (WKB).</summary>
internal static class GeometryMappings
{
    private const int WkbPoint = 1;
    private const int WkbLineString = 2;
    private const int WkbPolygon = 3;

    private static readonly char[] Punctuation = [.. "()[]{}<>,"];
    private static readonly ConnectField Srid = new("srid", ConnectSchema.Int32.Optional());
    private static readonly ConnectSchema Point =
        Define("Point", Number("x"), Number("y"), new("wkb", ConnectSchema.Bytes.Optional()), Srid);

    private static readonly ConnectSchema Circle = Define("Circle", new("center", Point), Number("radius")).Optional();
    private static readonly ConnectSchema Line = Define("Line", Number("a"), Number("b"), Number("c")).Optional();
    private static readonly ConnectField Extensions =
        new("extensions", ConnectSchema.Map(ConnectSchema.String, ConnectSchema.String).Optional());

    private static readonly ConnectSchema Geometry =
        Define("Geometry", new("wkb", ConnectSchema.Bytes), Srid, Extensions) with { Version = 2, Doc = "Geometry", IsOptional = true };

    public static PgMapping? Find(string type, byte[] placeholder)
    {
        return type switch
        {
            "point" => new(Point, static text => ToPoint(Coordinates(text)), "(0,0)") { HasDefaults = false },
            "circle" => new(Circle, static text => ToCircle(Coordinates(text)), "<(0,0),0>") { HasDefaults = false },
            "line" => new(Line, static text => new ConnectStruct(Line, [.. Coordinates(text)]), "{0,1,0}") { HasDefaults = false },
            "box" => Shape("(0,0),(1,1)"),
            "lseg" => Shape("[(0,0),(1,0)]"),
            "path" => Shape("[(0,0),(1,0)]") with
            {
                // Debezium's neutral path is neither open nor closed.
                Fallback = new ConnectStruct(Geometry, [Wkb([WkbLineString, 2], [0, 0, 1, 0]), null, new ConnectMap { ["type"] = type }]),
            },
            "polygon" => Shape("((0,0),(1,0),(0,1))"),
            _ => null,
        };

        PgMapping Shape(string zero) => new(Geometry, text => ToShape(type, text), zero)
        {
            HasDefaults = false,
            Placeholder = new ConnectStruct(Geometry, [placeholder, null, null]),
        };
    }

    private static ConnectStruct ToPoint(double[] xy) => new(Point, [xy[0], xy[1], Wkb([WkbPoint], xy), null]);

    private static ConnectStruct ToCircle(double[] numbers) => new(Circle, [ToPoint(numbers[..2]), numbers[2]]);

    private static ConnectStruct ToShape(string type, ReadOnlySpan<char> text)
    {
        var extensions = new ConnectMap { ["type"] = type };
        if (type == "path")
        {
            extensions["closed"] = text[0] == '(' ? "true" : "false";
        }

        var xy = Coordinates(text);
        xy = (type, xy) switch
        {
            ("box", [var x1, var y1, var x2, var y2]) => [x1, y1, x1, y2, x2, y2, x2, y1, x1, y1],
            ("polygon", [var x1, var y1, .., var x2, var y2]) when (x1, y1) != (x2, y2) => [.. xy, x1, y1],
            _ => xy,
        };
        int[] header = type is "box" or "polygon" ? [WkbPolygon, 1, xy.Length / 2] : [WkbLineString, xy.Length / 2];
        return new(Geometry, [Wkb(header, xy), null, extensions]);
    }

    // The first byte declares the byte order.
    private static byte[] Wkb(int[] header, double[] xy) =>
        [Convert.ToByte(BitConverter.IsLittleEndian), .. header.SelectMany(BitConverter.GetBytes), .. xy.SelectMany(BitConverter.GetBytes)];

    private static double[] Coordinates(ReadOnlySpan<char> text) => Array.ConvertAll(
        text.ToString().Split(Punctuation, StringSplitOptions.RemoveEmptyEntries),
        static number => double.Parse(number, CultureInfo.InvariantCulture));

    private static ConnectField Number(string name) => new(name, ConnectSchema.Float64);

    private static ConnectSchema Define(string name, params ConnectField[] fields) =>
        PgMapping.Named(ConnectSchema.Struct(fields), "data.geometry." + name) with { Doc = $"Geometry ({name.ToUpperInvariant()})" };
}
