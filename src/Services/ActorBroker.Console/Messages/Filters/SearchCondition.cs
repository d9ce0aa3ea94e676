using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>Matches records whose key or value contains a text, ignoring case.</summary>
internal sealed partial class SearchCondition(string text) : Condition
{
    /// <summary>Values are decoded in overlapping windows, so that a large value needs no large buffer.</summary>
    private const int WindowBytes = 32 * 1024;

    /// <summary>The most bytes that one character of a match occupies: <c>\u00fc</c>.</summary>
    private const int MaxBytesPerChar = 6;

    // Many JSON serializers escape non-ASCII characters by default.
    private readonly SearchValues<string> spellings = SearchValues.Create(
        [text, string.Concat(text.Select(static letter => char.IsAscii(letter) ? $"{letter}" : $"\\u{(int)letter:x4}"))],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns whether a filter is free of expression syntax. A mistyped expression must not silently become a search.</summary>
    public static bool IsPlainText(string filter) => !ExpressionSyntax().IsMatch(filter);

    public override bool Holds(FilterInput record) =>
        Contains(record.Key.GetValueOrDefault().Span) || Contains(record.Value.GetValueOrDefault().Span);

    [GeneratedRegex("""
        ^\s*[("'] | [=!]= | [<>] | && | \|\|
        | \s(contains|startswith|matches)\s*[("']
        | (^|[\s(!]) (key|value|headers|partition|offset|time|size) ([.\[] | \s*= | \s+(contains|startswith|matches)\b)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex ExpressionSyntax();

    private bool Contains(ReadOnlySpan<byte> bytes)
    {
        var length = WindowBytes + (text.Length * MaxBytesPerChar);
        var chars = ArrayPool<char>.Shared.Rent(length);
        var found = false;
        for (var start = 0; start < bytes.Length && !found; start += WindowBytes)
        {
            var count = Encoding.UTF8.GetChars(bytes.Slice(start, Math.Min(length, bytes.Length - start)), chars);
            found = new ReadOnlySpan<char>(chars, 0, count).ContainsAny(spellings);
        }

        ArrayPool<char>.Shared.Return(chars);
        return found;
    }
}
