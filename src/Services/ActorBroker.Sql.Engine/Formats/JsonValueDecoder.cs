using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Engine.Formats.SqlJsonScanner;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Which JSON values a numeric type rejects, beyond those that it cannot hold.</summary>
internal enum JsonStrictness
{
    /// <summary>None. An integer truncates a fraction.</summary>
    Lenient,

    /// <summary>A fraction in an integer.</summary>
    Exact,

    /// <summary>Also a string, which shows that the type was guessed wrong.</summary>
    Sampled,
}

/// <summary>Decodes a JSON value as one SQL type. A string may hold a number, and any value can be read as a string.</summary>
internal sealed class JsonValueDecoder(SqlType type, JsonStrictness strictness)
{
    private JsonValueDecoder Elements => field ??= new(type.Element, strictness);

    private JsonFieldsDecoder Fields => field ??= new(type.Fields, [.. Enumerable.Range(0, type.Fields.Length)], strictness);

    public static string ReadString(ReadOnlySpan<byte> quoted) =>
        quoted.Contains((byte)'\\') ? Unescape(quoted) : Encoding.UTF8.GetString(quoted[1..^1]);

    /// <param name="json">Exactly one value, which <see cref="SqlJsonScanner"/> has validated.</param>
    public object? Read(ReadOnlySpan<byte> json) => ((char)json[0], type.Kind) switch
    {
        ('n', _) => null,
        ('"', SqlTypeKind.String) => ReadString(json),
        (_, SqlTypeKind.String) => Compact(json),
        ('"', not SqlTypeKind.Boolean) when strictness != JsonStrictness.Sampled => SqlWireValues.Parse(ReadString(json), type),
        ('t' or 'f', SqlTypeKind.Boolean) => SqlValues.Box(json[0] == 't'),
        ('[', SqlTypeKind.Array) => ReadArray(json),
        ('{', SqlTypeKind.Map) => ReadMap(json),
        ('{', SqlTypeKind.Struct) => ReadStruct(json),
        ('-' or (>= '0' and <= '9'), _) => ReadNumber(json),
        _ => throw SqlWireValues.Mismatch(type),
    };

    private static string Unescape(ReadOnlySpan<byte> quoted)
    {
        try
        {
            var reader = new Utf8JsonReader(SqlSurrogates.RepairJson(quoted));
            reader.Read();
            return reader.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw new FormatException("A string is not valid Unicode.");
        }
    }

    private static string Compact(ReadOnlySpan<byte> json)
    {
        var (compact, length) = (new byte[json.Length], 0);
        for (var position = 0; position < json.Length;)
        {
            var end = json[position] == '"' ? SkipString(json, position, out _) : position + 1;
            json[position..end].CopyTo(compact.AsSpan(length));
            length += end - position;
            position = SkipSpace(json, end);
        }

        return Encoding.UTF8.GetString(compact, 0, length);
    }

    /// <summary>Returns the next name or value of a container, and moves past the separator or bracket after it.</summary>
    private static ReadOnlySpan<byte> Next(ReadOnlySpan<byte> json, scoped ref int position)
    {
        var value = json[position..SkipValue(json, position, depth: 0)];
        position = SkipSpace(json, SkipSpace(json, position + value.Length) + 1);
        return value;
    }

    private object ReadNumber(ReadOnlySpan<byte> json) => type.Kind switch
    {
        SqlTypeKind.Double when Utf8Parser.TryParse(json, out double number, out _) => number,
        _ when Utf8Parser.TryParse(json, out long number, out var length) && length == json.Length =>
            SqlWireValues.FromInteger(number, type),
        _ => SqlWireValues.ParseNumber(Encoding.UTF8.GetString(json), type, strictness != JsonStrictness.Lenient),
    };

    private object?[] ReadArray(ReadOnlySpan<byte> json)
    {
        var items = new List<object?>();
        for (var position = SkipSpace(json, 1); position < json.Length - 1;)
        {
            items.Add(Elements.Read(Next(json, ref position)));
        }

        return [.. items];
    }

    private SqlMap ReadMap(ReadOnlySpan<byte> json)
    {
        var map = new SqlMap();
        for (var position = SkipSpace(json, 1); position < json.Length - 1;)
        {
            var key = SqlWireValues.Parse(ReadString(Next(json, ref position)), type.Key);
            map[key] = Elements.Read(Next(json, ref position));
        }

        return map;
    }

    private SqlStruct ReadStruct(ReadOnlySpan<byte> json)
    {
        var values = new object?[type.Fields.Length];
        Fields.Read(json, values);
        return new(type, values);
    }
}
