using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace ActorBroker.Model;

/// <summary>
/// The size limit of protocol strings. Flexible versions can encode longer strings, but older versions and the keys of
/// the internal topics cannot, and Java clients reject them in every version.
/// </summary>
internal static class StringLimit
{
    /// <summary>The maximum size of a string in UTF-8.</summary>
    public const int MaxBytes = short.MaxValue;

    private const int MaxBytesPerChar = 3;

    public static bool Fits(string text, int maxBytes = MaxBytes) =>
        text.Length <= maxBytes / MaxBytesPerChar || Encoding.UTF8.GetByteCount(text) <= maxBytes;

    /// <summary>Returns the longest prefix that fits, without splitting a character.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Truncate(string? text, int maxBytes = MaxBytes)
    {
        if (text is null || Fits(text, maxBytes))
        {
            return text;
        }

        System.Text.Unicode.Utf8.FromUtf16(text, new byte[maxBytes], out var length, out _);
        return text[..length];
    }
}
