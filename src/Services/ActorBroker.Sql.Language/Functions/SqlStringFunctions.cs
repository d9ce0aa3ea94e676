using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The string functions that have no counterpart for BYTES and use no regular expression.</summary>
internal static class SqlStringFunctions
{
    public const string Category = "Strings";

    private const string MaskParameters = "STRING? upper, STRING? lower, STRING? digit, STRING? other";

    private static readonly char[] Blanks = [.. Enumerable.Range(0, ' ' + 1).Select(code => (char)code)];
    private static readonly object?[] DefaultMasks = ["X", "x", "n", "-"];

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("UCASE", Category, "Converts to upper case.")
            .Add("STRING text", "STRING", a => ((string)a[0]!).ToUpperInvariant().Replace("ß", "SS", StringComparison.Ordinal));
        registry.Scalar("LCASE", Category, "Converts to lower case.").Add("STRING text", "STRING", a => ((string)a[0]!).ToLowerInvariant());
        registry.Scalar("INITCAP", Category, "Converts the first letter of each word to upper case and the rest to lower case.")
            .Add("STRING text", "STRING", a => Capitalize((string)a[0]!));
        registry.Scalar("TRIM", Category, "Removes spaces and ASCII control characters from both ends.")
            .Add("STRING text", "STRING", a => ((string)a[0]!).Trim(Blanks));
        registry.Scalar("REPLACE", Category, "Replaces every occurrence of a substring.")
            .Bind("STRING text, STRING old, STRING new", "STRING", call => a => Replace(call, (string)a[0]!, (string)a[1]!, (string)a[2]!));
        registry.Scalar("INSTR", Category, "Returns the position of a substring from 1, or 0. A negative start searches backwards.")
            .Bind("STRING? text, STRING? part", "INT", call => a =>
                call.IsStandard && (a[0] is null || a[1] is null) ? null : Find(a, 1, 1))
            .Add("STRING? text, STRING? part, INT start", "INT", a => Find(a, (int)a[2]!, 1))
            .Add("STRING? text, STRING? part, INT start, INT occurrence", "INT", a => Find(a, (int)a[2]!, (int)a[3]!));
        registry.Scalar("CHR", Category, @"Returns the character for a code point or for escapes such as `\u00e9`, or NULL.")
            .Add("INT code", "STRING", a => Rune.TryCreate((int)a[0]!, out var rune) ? rune.ToString() : null)
            .Add("STRING escapes", "STRING", a => Unescape((string)a[0]!));
        registry.Scalar("ELT", Category, "Returns the value at a position from 1, or NULL if there is none.")
            .Add("INT position, STRING?... values", "STRING", a => a[0] is int n and > 0 && n < a.Length ? a[n] : null);
        registry.Scalar("FIELD", Category, "Returns the position of the first value that equals the text, or 0.")
            .Add("STRING? text, STRING?... values", "INT", a => a[0] is null ? 0 : a[1..].IndexOf(a[0]) + 1);
        registry.Scalar("SPLIT_TO_MAP", Category, "Splits into entries, and each entry at its first key delimiter. The last value wins.")
            .Bind("STRING text, STRING entry_delimiter, STRING key_delimiter", "MAP<STRING, STRING>",
                call => a => SplitToMap(call, (string)a[0]!, (string)a[1]!, (string)a[2]!));
        registry.Scalar("MD5", Category, "Returns the MD5 hash of the UTF-8 bytes in hexadecimal.")
            .Add("STRING text", "STRING", a => Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes((string)a[0]!))));
        registry.Scalar("UUID", Category, "Returns a random UUID, or formats 16 bytes as a UUID.").Volatile()
            .Add("", "STRING", _ => Guid.NewGuid().ToString())
            .Add("BYTES value", "STRING", a => a[0] is byte[] { Length: 16 } bytes ? new Guid(bytes, bigEndian: true).ToString() : null);
        RegisterMasks(registry);
    }

    private static void RegisterMasks(SqlFunctionRegistry registry)
    {
        registry.Scalar("MASK", Category, "Replaces upper case with X, lower case with x, digits with n and the rest with a dash. "
                + "A NULL mask leaves its kind of character unchanged.")
            .Add("STRING text", "STRING", a => Mask((string)a[0]!, .., []))
            .Add($"STRING text, {MaskParameters}", "STRING", a => Mask((string)a[0]!, .., a[1..]));
        Partial("MASK_LEFT", "the first", count => ..count);
        Partial("MASK_RIGHT", "the last", count => ^count..);
        Partial("MASK_KEEP_LEFT", "all but the first", count => count..);
        Partial("MASK_KEEP_RIGHT", "all but the last", count => ..^count);

        void Partial(string name, string part, Func<int, Range> range)
        {
            registry.Scalar(name, Category, $"Applies MASK to {part} characters.")
                .Add("STRING text, INT count", "STRING", Apply)
                .Add($"STRING text, INT count, {MaskParameters}", "STRING", Apply);

            string Apply(ReadOnlySpan<object?> arguments) => arguments is [string text, int count and >= 0, .. var masks]
                ? Mask(text, range(Math.Min(count, text.Length)), masks)
                : throw new SqlValueException("The count must not be negative.");
        }
    }

    private static string Mask(string text, Range range, ReadOnlySpan<object?> masks)
    {
        masks = masks.IsEmpty ? DefaultMasks : masks;
        var result = text.ToCharArray();
        foreach (ref var c in result.AsSpan(range))
        {
            c = (string?)masks[char.IsUpper(c) ? 0 : char.IsLower(c) ? 1 : char.IsDigit(c) ? 2 : 3] switch
            {
                null => c,
                [var mask] => mask,
                _ => throw new SqlValueException("A mask must be one character or NULL."),
            };
        }

        return new(result);
    }

    private static string Capitalize(string text) => string.Create(text.Length, text, static (result, source) =>
    {
        for (var i = 0; i < result.Length; i++)
        {
            result[i] = i == 0 || char.IsWhiteSpace(source[i - 1]) ? char.ToUpperInvariant(source[i]) : char.ToLowerInvariant(source[i]);
        }
    });

    private static string Replace(SqlCallSite call, string text, string old, string replacement)
    {
        // As in Java, an empty string occurs before each character and at the end.
        long count = old.Length == 0 ? text.Length + 1 : text.AsSpan().Count(old);
        call.CheckSize(text.Length + (count * (replacement.Length - old.Length)));
        return old.Length == 0
            ? replacement + string.Concat(text.EnumerateRunes().Select(rune => rune + replacement))
            : text.Replace(old, replacement, StringComparison.Ordinal);
    }

    private static int Find(ReadOnlySpan<object?> arguments, int start, int occurrence)
    {
        if (arguments is not [string text, string part, ..] || start == 0 || Math.Abs((long)start) > text.Length)
        {
            return 0;
        }

        var (from, to) = start > 0 ? (start - 1, text.Length) : (0, text.Length + start + 1);
        while (from <= to && (start > 0 ? text.AsSpan(from).IndexOf(part) : text.AsSpan(0, to).LastIndexOf(part)) is >= 0 and var index)
        {
            if (--occurrence == 0)
            {
                return from + index + 1;
            }

            (from, to) = start > 0 ? (from + index + 1, to) : (0, index + part.Length - 1);
        }

        return 0;
    }

    private static string? Unescape(ReadOnlySpan<char> escapes)
    {
        var result = new StringBuilder();
        while (escapes is ['\\', 'u', _, _, _, _, .. var rest]
            && ushort.TryParse(escapes[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
        {
            result.Append((char)code);
            escapes = rest;
        }

        return escapes.IsEmpty && result.Length > 0 ? result.ToString() : null;
    }

    private static SqlMap? SplitToMap(SqlCallSite call, ReadOnlySpan<char> text, string entryDelimiter, string keyDelimiter)
    {
        if (entryDelimiter.Length == 0 || keyDelimiter.Length == 0 || entryDelimiter == keyDelimiter)
        {
            return null;
        }

        SqlMap map = [];
        foreach (var range in text.Split(entryDelimiter))
        {
            var entry = text[range];
            if (entry.IndexOf(keyDelimiter) is >= 0 and var end)
            {
                call.CheckSize(map.Count * SqlSequenceFunctions.ItemBytes);
                map[entry[..end].ToString()] = entry[(end + keyDelimiter.Length)..].ToString();
            }
        }

        return map;
    }
}
