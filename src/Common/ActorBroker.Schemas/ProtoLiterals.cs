using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Google.Protobuf;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>Reads and writes the names, numbers and strings of the .proto language. Invalid input gives null.</summary>
internal static partial class ProtoLiterals
{
    public static bool IsIdentifier(string name) => name.Length <= ProtoTokenizer.MaxNameLength && Identifier().IsMatch(name);

    public static bool IsTypeName(string name) =>
        name.Length <= ProtoTokenizer.MaxNameLength && (name.StartsWith('.') ? name[1..] : name).Split('.').All(IsIdentifier);

    public static string Keyword(Enum kindOrLabel) => kindOrLabel.ToString().ToLowerInvariant();

    public static string JsonName(string name) => string.Concat(name.Split('_')
        .Select(static (word, index) => index == 0 || word.Length == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));

    /// <summary>Parses a decimal, octal or hexadecimal integer in the range of a field type.</summary>
    public static Int128? ParseInteger(string text, FieldKind kind)
    {
        var digits = text.AsSpan(text.StartsWith('-') ? 1 : 0);
        var radix = digits switch { ['0', 'x' or 'X', _, ..] => 16, ['0', ..] => 8, _ => 10 };
        Int128 value = 0;
        foreach (var character in radix == 16 ? digits[2..] : digits)
        {
            var digit = "0123456789abcdef".AsSpan(0, radix).IndexOf(char.ToLowerInvariant(character));
            value = (value * radix) + digit;
            if (digit < 0 || value > ulong.MaxValue)
            {
                return null;
            }
        }

        value = text.StartsWith('-') ? -value : value;
        var fits = kind switch
        {
            FieldKind.Uint32 or FieldKind.Fixed32 => value >= 0 && value <= uint.MaxValue,
            FieldKind.Uint64 or FieldKind.Fixed64 => value >= 0,
            FieldKind.Int64 or FieldKind.Sint64 or FieldKind.Sfixed64 => value >= long.MinValue && value <= long.MaxValue,
            _ => value >= int.MinValue && value <= int.MaxValue,
        };
        return fits && !digits.IsEmpty ? value : null;
    }

    public static double? ParseReal(string text) => text.ToLowerInvariant() switch
    {
        "inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        _ when ParseInteger(text, FieldKind.Int64) is { } integer && integer != 0 => (double)integer,
        var lower => double.TryParse(lower.TrimEnd('f'), NumberStyles.Float, CultureInfo.InvariantCulture, out var real) ? real : null,
    };

    /// <summary>Formats as protoc does: with the type's usual precision, or with all digits if that would lose any.</summary>
    public static string FormatReal(double value, FieldKind kind)
    {
        var isFloat = kind == FieldKind.Float;
        double Round(double real) => isFloat ? (float)real : real;
        var text = Round(value).ToString(isFloat ? "g6" : "g15", CultureInfo.InvariantCulture);
        return Round(value) switch
        {
            double.NaN => "nan",
            double.PositiveInfinity => "inf",
            double.NegativeInfinity => "-inf",
            var exact when Round(double.Parse(text, CultureInfo.InvariantCulture)) == exact => text,
            var exact => exact.ToString(isFloat ? "g9" : "g17", CultureInfo.InvariantCulture),
        };
    }

    /// <summary>Converts a field's default to the form that descriptors store.</summary>
    public static string? FormatDefault(ProtoValue value, FieldKind kind) => (kind, value) switch
    {
        (FieldKind.String, ProtoString text) => text.Bytes.ToStringUtf8(),
        (FieldKind.Bytes, ProtoString text) => Escape(text.Bytes, asciiOnly: true),
        (FieldKind.String or FieldKind.Bytes, _) => null,
        (FieldKind.Bool, ProtoWord word) => word.Text is "true" or "false" ? word.Text : null,
        (FieldKind.Enum, ProtoWord word) => IsIdentifier(word.Text) ? word.Text : null,
        (FieldKind.Float or FieldKind.Double, ProtoWord word) => ParseReal(word.Text) is { } real ? FormatReal(real, kind) : null,
        (_, ProtoWord word) => ParseInteger(word.Text, kind)?.ToString(CultureInfo.InvariantCulture),
        _ => null,
    };

    /// <summary>The inverse of <see cref="FormatDefault"/>.</summary>
    public static ProtoValue? ParseDefault(string stored, FieldKind kind) => kind switch
    {
        FieldKind.String => new ProtoString(ByteString.CopyFromUtf8(stored)),
        FieldKind.Bytes => Unescape(stored) is { } bytes ? new ProtoString(bytes) : null,
        _ => FormatDefault(new ProtoWord(stored), kind) is { } text ? new ProtoWord(text) : null,
    };

    public static string Quote(string text) => Quote(ByteString.CopyFromUtf8(text));

    public static string Quote(ByteString bytes) => $"\"{Escape(bytes, asciiOnly: !Utf8.IsValid(bytes.Span))}\"";

    public static ByteString? Unescape(ReadOnlySpan<char> text)
    {
        // No escape sequence is shorter than the bytes that it stands for.
        var bytes = new byte[Encoding.UTF8.GetByteCount(text)];
        var (read, written) = (0, 0);
        foreach (var match in EscapeSequence().EnumerateMatches(text))
        {
            written += Encoding.UTF8.GetBytes(text[read..match.Index], bytes.AsSpan(written));
            read = match.Index + match.Length;
            var escape = text[(match.Index + 1)..read];
            if (escape.IsEmpty)
            {
                return null;
            }

            if (escape[0] is 'u' or 'U')
            {
                var isValid = escape.Contains('\\')
                    ? Rune.TryCreate((char)ParseHex(escape[1..5]), (char)ParseHex(escape[7..]), out var rune)
                    : Rune.TryCreate(ParseHex(escape[1..]), out rune);
                if (!isValid)
                {
                    return null;
                }

                written += rune.EncodeToUtf8(bytes.AsSpan(written));
                continue;
            }

            bytes[written++] = (byte)(escape[0] switch
            {
                'x' or 'X' => ParseHex(escape[1..]),
                >= '0' and <= '7' => Convert.ToInt32(escape.ToString(), 8),
                >= 'a' => "\a\b\f\n\r\t\v"["abfnrtv".IndexOf(escape[0])],
                _ => escape[0],
            });
        }

        written += Encoding.UTF8.GetBytes(text[read..], bytes.AsSpan(written));
        return UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(0, written));
    }

    private static int ParseHex(ReadOnlySpan<char> digits) => int.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    private static string Escape(ByteString bytes, bool asciiOnly)
    {
        var text = new StringBuilder(bytes.Length);
        foreach (var character in bytes.ToString(asciiOnly ? Encoding.Latin1 : Encoding.UTF8))
        {
            if ("\n\r\t\"'\\".IndexOf(character) is >= 0 and var index)
            {
                text.Append('\\').Append("nrt\"'\\"[index]);
            }
            else if (character is < ' ' or '\x7f' || (asciiOnly && !char.IsAscii(character)))
            {
                text.Append('\\').Append(character >> 6).Append((character >> 3) & 7).Append(character & 7);
            }
            else
            {
                text.Append(character);
            }
        }

        return text.ToString();
    }

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex Identifier();

    [GeneratedRegex("""
        \\(?: [abfnrtv\\?'"] | [0-7]{1,3} | (?i:x[0-9a-f]{1,2}) | U(?i:[0-9a-f]{8})
            | (?:u(?i:d[89ab][0-9a-f]{2})\\)?u(?i:[0-9a-f]{4}) )?
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex EscapeSequence();
}
