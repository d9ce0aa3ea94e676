using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActorBroker.Client;

/// <summary>Finds a text in UTF-8 data, also where JSON has escaped its characters, as in <c>M\u00fcnchen</c>.</summary>
internal sealed class TextSearch(string text, StringComparison comparison = StringComparison.OrdinalIgnoreCase)
{
    /// <summary>Values are decoded in overlapping windows, so that a large value needs no large buffer.</summary>
    private const int WindowBytes = 32 * 1024;

    /// <summary>The length of <c>\u00fc</c>, which is the most bytes that one character of a match occupies.</summary>
    private const int EscapeLength = 6;

    /// <summary>Replaces JSON's Unicode escapes and escaped slashes in place, and returns the shortened text.</summary>
    public static Span<char> Unescape(Span<char> chars)
    {
        var length = 0;
        for (var i = 0; i < chars.Length; i++)
        {
            var rest = chars[i..];
            if (rest is ['\\', 'u', _, _, _, _, ..]
                && ushort.TryParse(rest[2..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
            {
                i += EscapeLength - 1;
                chars[i] = (char)code;
            }
            else if (rest is ['\\', '\\' or '/', ..])
            {
                i++;
            }

            chars[length++] = chars[i];
        }

        return chars[..length];
    }

    /// <summary>Returns whether the key, the value, or a header's name or value contains the text.</summary>
    public bool IsIn(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, ConsumeResult withHeaders)
    {
        foreach (var header in withHeaders.Headers)
        {
            if (header.Key.Contains(text, comparison) || IsIn(header.Value.GetValueOrDefault().Span))
            {
                return true;
            }
        }

        return IsIn(key.GetValueOrDefault().Span) || IsIn(value.GetValueOrDefault().Span);
    }

    public bool IsIn(ReadOnlySpan<byte> bytes)
    {
        var length = WindowBytes + (text.Length * EscapeLength);
        var buffer = ArrayPool<char>.Shared.Rent(length);
        var found = false;
        for (var start = 0; start < bytes.Length && !found; start += WindowBytes)
        {
            var chars = buffer.AsSpan(0, Encoding.UTF8.GetChars(bytes.Slice(start, Math.Min(length, bytes.Length - start)), buffer));
            found = Contains(chars) || (chars.Contains('\\') && Contains(Unescape(chars)));
        }

        ArrayPool<char>.Shared.Return(buffer);
        return found;
    }

    private bool Contains(ReadOnlySpan<char> chars) => chars.Contains(text, comparison);
}
