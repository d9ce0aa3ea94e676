using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>
/// Finds the ends of JSON values and validates them, without tokenizing. Scans spend most of their time on properties
/// that the query does not read. Each method takes a position and returns the next one, or <see cref="Invalid"/>.
/// </summary>
internal static class SqlJsonScanner
{
    public const int Invalid = -1;

    /// <summary>The default of System.Text.Json.</summary>
    private const int MaxDepth = 64;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdefABCDEF"u8);

    /// <summary>Returns a byte, or zero outside the text, so that <see cref="Invalid"/> propagates without checks.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int At(ReadOnlySpan<byte> json, int position) => (uint)position < (uint)json.Length ? json[position] : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SkipSpace(ReadOnlySpan<byte> json, int position)
    {
        while (At(json, position) is <= ' ' and var next && next is ' ' or '\n' or '\r' or '\t')
        {
            position++;
        }

        return position;
    }

    /// <summary>Skips a required character and the white space around it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Expect(ReadOnlySpan<byte> json, int position, char expected)
    {
        position = SkipSpace(json, position);
        return At(json, position) == expected ? SkipSpace(json, position + 1) : Invalid;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SkipString(ReadOnlySpan<byte> json, int position, out bool isEscaped)
    {
        var end = At(json, position) == '"' ? SkipPlainText(json, position + 1) : Invalid;
        isEscaped = At(json, end) != '"';
        return isEscaped ? SkipEscapedText(json, end) : end + 1;
    }

    /// <param name="depth">The number of arrays and objects around the value.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SkipValue(ReadOnlySpan<byte> json, int position, int depth) => At(json, position) switch
    {
        '"' => SkipString(json, position, out _),
        <= '9' => SkipNumber(json, position),
        't' => json[position..].StartsWith("true"u8) ? position + 4 : Invalid,
        'f' => json[position..].StartsWith("false"u8) ? position + 5 : Invalid,
        'n' => json[position..].StartsWith("null"u8) ? position + 4 : Invalid,
        '{' or '[' when depth < MaxDepth => SkipContainer(json, position, depth + 1),
        _ => Invalid,
    };

    private static int SkipContainer(ReadOnlySpan<byte> json, int position, int depth)
    {
        var close = json[position] == '{' ? '}' : ']';
        position = SkipSpace(json, position + 1);
        if (At(json, position) == close)
        {
            return position + 1;
        }

        while (position != Invalid)
        {
            if (close == '}')
            {
                position = Expect(json, SkipString(json, position, out _), ':');
            }

            position = SkipSpace(json, SkipValue(json, position, depth));
            if (At(json, position) == close)
            {
                return position + 1;
            }

            position = Expect(json, position, ',');
        }

        return Invalid;
    }

    /// <summary>Stops at a quote, a backslash or a control character.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int SkipPlainText(ReadOnlySpan<byte> json, int position)
    {
        for (; position <= json.Length - Vector128<byte>.Count; position += Vector128<byte>.Count)
        {
            var block = Vector128.Create(json[position..]);
            var stops = Vector128.Equals(block, Vector128.Create((byte)'"')) | Vector128.Equals(block, Vector128.Create((byte)'\\'))
                | Vector128.LessThan(block, Vector128.Create((byte)' '));
            if (stops.ExtractMostSignificantBits() is not 0 and var bits)
            {
                return position + BitOperations.TrailingZeroCount(bits);
            }
        }

        while (At(json, position) is >= ' ' and not ('"' or '\\'))
        {
            position++;
        }

        return position;
    }

    private static int SkipEscapedText(ReadOnlySpan<byte> json, int position)
    {
        while (At(json, position) == '\\')
        {
            position = At(json, position + 1) switch
            {
                '"' or '\\' or '/' or 'b' or 'f' or 'n' or 'r' or 't' => SkipPlainText(json, position + 2),
                'u' when position + 6 <= json.Length && !json.Slice(position + 2, 4).ContainsAnyExcept(HexDigits) =>
                    SkipPlainText(json, position + 6),
                _ => Invalid,
            };
        }

        return At(json, position) == '"' ? position + 1 : Invalid;
    }

    private static int SkipNumber(ReadOnlySpan<byte> json, int position)
    {
        position += At(json, position) == '-' ? 1 : 0;
        position = At(json, position) == '0' ? position + 1 : SkipDigits(json, position);
        if (At(json, position) == '.')
        {
            position = SkipDigits(json, position + 1);
        }

        return At(json, position) is 'e' or 'E' ? SkipDigits(json, position + (At(json, position + 1) is '+' or '-' ? 2 : 1)) : position;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int SkipDigits(ReadOnlySpan<byte> json, int position)
    {
        var end = position;
        while ((uint)(At(json, end) - '0') <= 9)
        {
            end++;
        }

        return end == position ? Invalid : end;
    }
}
