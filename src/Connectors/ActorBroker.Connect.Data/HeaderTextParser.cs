using System.Buffers;

namespace ActorBroker.Connect.Data;

/// <summary>Guesses the type of text as SimpleHeaderConverter does. Text that is not recognized is a string.</summary>
internal ref struct HeaderTextParser(ReadOnlySpan<char> text)
{
    private const int MaxDepth = 64;
    private const int MaxNumberLength = 1000;

    private static readonly SearchValues<char> Delimiters = SearchValues.Create("{}[],:\"");

    private ReadOnlySpan<char> rest = text;

    public static ConnectData Parse(string text) => new HeaderTextParser(text).ReadValue(depth: 0) ?? text;

    private static ConnectData? ParseInstant(ReadOnlySpan<char> token)
    {
        token = token.Contains('\\') ? token.ToString().Replace(@"\:", ":") : token;
        var (schema, format) = token.Length switch
        {
            10 => (ConnectSchema.Date, HeaderText.Date),
            13 => (ConnectSchema.Time, HeaderText.Time),
            24 => (ConnectSchema.Timestamp, HeaderText.Timestamp),
            _ => default,
        };
        return format is not null && format.TryParse(token, out var ms) ? new(schema, new ConnectInstant(ms)) : default(ConnectData?);
    }

    private static ConnectData Narrow(ConnectDecimal number)
    {
        var (whole, approximate) = (JavaNumbers.Truncate(number), number.ToDouble());
        var scale = Math.Clamp(number.Scale, 0, MaxNumberLength);
        var isWhole = number.Unscaled.IsZero
            || (whole != 0 && whole == approximate && new ConnectDecimal(whole, 0).Rescale(scale) == number.Rescale(scale));
        if (!isWhole && (number.Scale == 0 || !double.IsFinite(approximate)))
        {
            return new(ConnectSchema.Decimal(number.Scale), number);
        }

        var schema = whole switch
        {
            _ when !isWhole => float.IsFinite((float)approximate) ? ConnectSchema.Float32 : ConnectSchema.Float64,
            >= sbyte.MinValue and <= sbyte.MaxValue => ConnectSchema.Int8,
            >= short.MinValue and <= short.MaxValue => ConnectSchema.Int16,
            >= int.MinValue and <= int.MaxValue => ConnectSchema.Int32,
            _ => ConnectSchema.Int64,
        };
        return new(schema, JavaNumbers.Cast(number, schema.Type));
    }

    /// <summary>Returns the widest of numeric schemas, the last of schemas of one type, or null for a mixture.</summary>
    private static ConnectSchema? CommonSchema(List<ConnectData> items)
    {
        var schemas = items.Select(static item => item.Schema).OfType<ConnectSchema>().Reverse().ToList();
        var widest = schemas.MaxBy(static schema => schema.Type);
        return widest?.Type <= ConnectType.Float64 || schemas.All(schema => schema.Type == widest!.Type) ? widest : null;
    }

    /// <summary>Converts the items to their common schema, or returns null if one does not fit.</summary>
    private static object?[]? Align(List<ConnectData> items, ConnectSchema? schema)
    {
        var values = items.Select(item => item.Value switch
        {
            _ when schema is null || schema.Type > ConnectType.Float64 => item.Value,
            null => null,
            ConnectInstant => item.Schema == schema ? item.Value : null,
            _ when schema.LogicalType == ConnectLogicalType.Date => ConnectInstant.FromDays((int)JavaNumbers.Cast(item.Value, schema.Type)),
            _ when schema.LogicalType != ConnectLogicalType.None =>
                new ConnectInstant((long)JavaNumbers.Cast(item.Value, ConnectType.Int64)),
            _ => JavaNumbers.Cast(item.Value, schema.Type),
        }).ToArray();
        return schema is not null && values.Any(static value => value is null) ? null : values;
    }

    private ConnectData? ReadValue(int depth)
    {
        if (depth < MaxDepth && rest.TrimStart() is [('[' or '{') and var bracket, .. var inside])
        {
            rest = inside;
            return bracket == '[' ? ReadArray(depth + 1) : ReadMap(depth + 1);
        }

        if (depth > 0 && Skip('"'))
        {
            return ReadQuoted();
        }

        var start = rest;
        var token = ReadToken().Trim();
        if (token is "null" or "true" or "false" && (depth > 0 || rest.IsEmpty))
        {
            return token is "null" ? default : new ConnectData(ConnectSchema.Boolean, ConnectValues.Box(token is "true"));
        }

        if (token is not ['+' or '-' or (>= '0' and <= '9'), ..])
        {
            return null;
        }

        // The colons of a time are delimiters, so a time is three tokens.
        var afterToken = rest;
        if (Skip(':') && !ReadToken().IsEmpty && Skip(':') && !ReadToken().IsEmpty
            && ParseInstant(start[..^rest.Length].TrimStart()) is { } time)
        {
            return time;
        }

        rest = afterToken;
        return token.Length <= MaxNumberLength && ConnectDecimal.TryParse(token, out var number) ? Narrow(number) : ParseInstant(token);
    }

    private ConnectData? ReadQuoted()
    {
        var start = rest;
        for (ReadToken(); rest is [not '"', ..]; ReadToken())
        {
            rest = rest[1..];
        }

        var content = start[..^rest.Length];
        return Skip('"') ? ParseInstant(content) ?? content.ToString() : default(ConnectData?);
    }

    private ConnectData? ReadArray(int depth)
    {
        var items = new List<ConnectData>();
        while (!Skip(']'))
        {
            if (!ReadInto(items, depth) || !(Skip(',') || rest.TrimStart().StartsWith(']')))
            {
                return null;
            }
        }

        var schema = CommonSchema(items);
        return Align(items, schema) is { } values ? new(ConnectSchema.Array(schema), values) : default(ConnectData?);
    }

    private ConnectData? ReadMap(int depth)
    {
        List<ConnectData> keys = [], values = [];
        while (!Skip('}'))
        {
            if (!ReadInto(keys, depth) || keys[^1].Value is null || !Skip(':') || !ReadInto(values, depth))
            {
                return null;
            }

            Skip(',');
        }

        var keySchema = CommonSchema(keys);
        var valueSchema = keySchema is null ? null : CommonSchema(values);
        if (Align(keys, keySchema) is not { } alignedKeys || Align(values, valueSchema) is not { } alignedValues)
        {
            return null;
        }

        var map = new ConnectMap(keys.Count);
        foreach (var (key, value) in alignedKeys.Zip(alignedValues))
        {
            map[key] = value;
        }

        return new(ConnectSchema.Map(keySchema, valueSchema), map);
    }

    private bool ReadInto(List<ConnectData> items, int depth)
    {
        var item = ReadValue(depth);
        items.Add(item.GetValueOrDefault());
        return item is not null;
    }

    private ReadOnlySpan<char> ReadToken()
    {
        var length = 0;
        while (length < rest.Length && !Delimiters.Contains(rest[length]))
        {
            length += rest[length..] is ['\\', _, ..] ? 2 : 1;
        }

        var token = rest[..length];
        rest = rest[length..];
        return token;
    }

    private bool Skip(char delimiter)
    {
        var isFound = rest.TrimStart().StartsWith(delimiter);
        rest = isFound ? rest.TrimStart()[1..] : rest;
        return isFound;
    }
}
