using System.Text.Json;
using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests;

/// <summary>Builds record parts whose columns are named A, B and so on. Rows are written as JSON arrays.</summary>
internal static class FormatRows
{
    public const string Scalars = """true,-7,5000000000,1.5,"a,\"é\"","AAH/","2024-02-29","01:02:03.004","1969-12-31T23:59:59.999",-1.50""";
    public const string Nested = """[{"X":1},{"X":2}],{"k":{"X":3}},{"L":["a"]}""";

    public static readonly SqlType Point = SqlType.Struct(new SqlField("X", SqlType.Int));

    public static readonly SqlType[] ScalarTypes =
    [
        SqlType.Boolean, SqlType.Int, SqlType.BigInt, SqlType.Double, SqlType.String, SqlType.Bytes,
        SqlType.Date, SqlType.Time, SqlType.Timestamp, SqlType.Decimal(5, 2),
    ];

    public static readonly SqlType[] AllTypes =
    [
        .. ScalarTypes, SqlType.Array(Point), SqlType.Map(SqlType.String, Point),
        SqlType.Struct(new SqlField("L", SqlType.Array(SqlType.String))),
    ];

    public static SqlRecordPart Part(string format, params SqlType[] types) =>
        new("t", false, SqlFormat.Parse(format, default), [.. types.Select((type, i) => new SqlField($"{(char)('A' + i)}", type))]);

    public static object?[] Row(SqlRecordPart part, string json) =>
        [.. JsonElement.Parse(json).EnumerateArray().Zip(part.Columns, (value, column) => SqlJson.Read(value, column.Type))];

    public static byte[] Write(SqlRecordPart part, string json, RecordCodec? registry = null) =>
        part.CreateWriter(registry).ToBytes(Row(part, json))!;

    public static string? Read(SqlRecordPart part, ReadOnlySpan<byte> bytes, RecordCodec? registry = null, int[]? slots = null)
    {
        var row = Enumerable.Repeat<object?>("stale", slots?.Count(slot => slot >= 0) ?? part.Columns.Count).ToArray();
        return part.CreateReader(registry, slots).Read(bytes, row) ? SqlJson.ToText(row, SqlType.Null) : null;
    }
}
