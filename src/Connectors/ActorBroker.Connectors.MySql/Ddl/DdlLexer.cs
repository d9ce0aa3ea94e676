using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Connectors.MySql.Ddl;

internal enum DdlTokenKind
{
    Word,
    QuotedName,

    /// <summary>A string, or with ANSI_QUOTES a name.</summary>
    DoubleQuoted,
    String,
    Number,
    Hex,
    Bits,
    Symbol,
}

internal sealed record DdlToken(DdlTokenKind Kind, string Value, int Start, int End)
{
    public bool IsName => Kind is DdlTokenKind.Word or DdlTokenKind.QuotedName or DdlTokenKind.DoubleQuoted;

    public bool Is(string text) =>
        Kind is DdlTokenKind.Word or DdlTokenKind.Symbol && Value.Equals(text, StringComparison.OrdinalIgnoreCase);
}

/// <summary>What a statement's meaning depends on.</summary>
/// <param name="Database">The session's current database.</param>
internal sealed record DdlSession(string Database, bool IsMariaDb = false, long SqlMode = 0)
{
    public const long AnsiQuotes = 4;

    /// <summary>Gets the character set of a new database that names none; null for the server's.</summary>
    public string? ServerCharset { get; init; }

    /// <summary>Converts the default of a TIMESTAMP from the session's time zone to UTC.</summary>
    public Func<DateTime, DateTime> ToUtc { get; init; } = static time => time;

    public bool RealIsFloat => (SqlMode & 1) != 0;

    public bool HasAnsiQuotes => (SqlMode & AnsiQuotes) != 0;

    public bool IsOracle => IsMariaDb && (SqlMode & (1 << 9)) != 0;

    public bool HasBackslashEscapes => (SqlMode & (1 << 20)) == 0;
}

/// <summary>Splits any text into tokens. It never fails, so statements that the grammar skips cannot stop the connector.</summary>
internal static partial class DdlLexer
{
    public static IEnumerable<DdlToken> Split(string text, DdlSession session)
    {
        var isInVersionedComment = false;
        DdlToken? previous = null;
        for (var at = 0; at < text.Length;)
        {
            if (text[at] <= ' ')
            {
                at++;
            }
            else if (isInVersionedComment && text.AsSpan(at) is ['*', '/', ..])
            {
                (at, isInVersionedComment) = (at + 2, false);
            }
            else if (VersionedOpening(text.AsSpan(at), session) is > 0 and var opening)
            {
                (at, isInVersionedComment) = (at + opening, true);
            }
            else if (CommentLength(text.AsSpan(at)) is > 0 and var comment)
            {
                at += comment;
            }
            else
            {
                yield return previous = Read(text, at, session, previous?.End == at && (previous.IsName || previous.Is(".")));
                at = previous.End;
            }
        }
    }

    // The server removes the exclamation mark from a comment that it did not run. MariaDB never runs those of MySQL 5.7 and later.
    private static int VersionedOpening(ReadOnlySpan<char> text, DdlSession session)
    {
        var mark = text.StartsWith("/*!") ? 3 : session.IsMariaDb && text.StartsWith("/*M!") ? 4 : 0;
        var digits = mark == 0 ? 0 : text[mark..].IndexOfAnyExceptInRange('0', '9');
        var isForMySql = mark == 3 && digits == 5 && text.Slice(mark, 5).SequenceCompareTo("50700") >= 0;
        return session.IsMariaDb && isForMySql ? 0 : mark + (digits >= 5 ? Math.Min(digits, 6) : 0);
    }

    private static int CommentLength(ReadOnlySpan<char> text) => text switch
    {
        ['/', '*', .. var rest] => rest.IndexOf("*/") is >= 0 and var end ? end + 4 : text.Length,
        ['#', ..] or ['-', '-'] or ['-', '-', <= ' ', ..] => text.IndexOf('\n') is >= 0 and var end ? end + 1 : text.Length,
        _ => 0,
    };

    private static bool IsWordPart(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '$' or > '\x7F';

    /// <param name="continuesName">Whether the token directly follows a name or a dot, as in <c>shop.2024_orders</c>.</param>
    private static DdlToken Read(string text, int at, DdlSession session, bool continuesName)
    {
        switch (text.AsSpan(at))
        {
            case ['`', ..]:
                return Quoted(text, at, DdlTokenKind.QuotedName, hasEscapes: false);
            case ['"', ..]:
                return Quoted(text, at, DdlTokenKind.DoubleQuoted, session is { HasBackslashEscapes: true, HasAnsiQuotes: false });
            case ['\'', ..]:
                return Quoted(text, at, DdlTokenKind.String, session.HasBackslashEscapes);
            case ['x' or 'X' or 'b' or 'B' or 'n' or 'N', '\'', ..]:
                var kind = text[at] is 'x' or 'X' ? DdlTokenKind.Hex : text[at] is 'b' or 'B' ? DdlTokenKind.Bits : DdlTokenKind.String;
                return Quoted(text, at + 1, kind, session.HasBackslashEscapes) with { Start = at };
        }

        if (!continuesName && Numeric().Match(text, at) is { Success: true, Value: var number })
        {
            var kind = number switch { ['0', 'x', ..] => DdlTokenKind.Hex, ['0', 'b', ..] => DdlTokenKind.Bits, _ => DdlTokenKind.Number };
            return new(kind, kind == DdlTokenKind.Number ? number : number[2..], at, at + number.Length);
        }

        var end = at;
        while (end < text.Length && IsWordPart(text[end]))
        {
            end++;
        }

        return end > at ? new(DdlTokenKind.Word, text[at..end], at, end) : new(DdlTokenKind.Symbol, text[at..(at + 1)], at, at + 1);
    }

    private static DdlToken Quoted(string text, int start, DdlTokenKind kind, bool hasEscapes)
    {
        var (value, quote) = (new StringBuilder(), text[start]);
        for (var at = start + 1; at < text.Length; at++)
        {
            var hasNext = at + 1 < text.Length;
            if (text[at] == quote && !(hasNext && text[at + 1] == quote))
            {
                return new(kind, value.ToString(), start, at + 1);
            }

            if (hasEscapes && hasNext && text[at] == '\\')
            {
                var escaped = text[++at];
                value.Append(escaped is '%' or '_' ? "\\" : "")
                    .Append("0bnrtZ".IndexOf(escaped) is >= 0 and var known ? "\0\b\n\r\t\x1A"[known] : escaped);
            }
            else
            {
                value.Append(text[at] == quote ? text[++at] : text[at]);
            }
        }

        return new(DdlTokenKind.Symbol, $"{quote}", start, text.Length);
    }

    [GeneratedRegex(@"\G(?>0x[0-9a-fA-F]+|0b[01]+|(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][-+]?[0-9]+)?)(?![0-9A-Za-z_$\u0080-\uFFFF])")]
    private static partial Regex Numeric();
}
