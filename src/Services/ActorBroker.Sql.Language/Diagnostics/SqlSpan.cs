using System.Text;

namespace ActorBroker.Sql.Language.Diagnostics;

/// <summary>A range of UTF-16 code units in the text of a script. The default value means that the position is unknown.</summary>
/// <param name="Source">The whole script, so that an error can show its line wherever it is caught.</param>
internal readonly record struct SqlSpan(string? Source, int Start, int Length)
{
    private const int MaxContextLength = 80;

    /// <summary>Gets where the source starts in the user's script, if it is a copy with variables substituted.</summary>
    public (string Script, int Start)? Origin { get; init; }

    public string Text => Source?.Substring(Start, Length) ?? "";

    public bool IsKnown => Source is not null;

    public int End => Start + Length;

    /// <summary>Gets the line, counted from 1, or 0 if the position is unknown.</summary>
    public int Line => IsKnown ? (OriginSpan?.Line ?? 1) + Before.Count('\n') + Before.Count('\r') - Before.Count("\r\n") : 0;

    /// <summary>Gets the column, counted from 1, or 0 if the position is unknown.</summary>
    public int Column => IsKnown ? Start - LineStart + (LineStart == 0 ? OriginSpan?.Column ?? 1 : 1) : 0;

    private SqlSpan? OriginSpan => Origin is var (script, start) ? new SqlSpan(script, start, 0) : null;

    private ReadOnlySpan<char> Before => Source.AsSpan(0, Start);

    private int LineStart => Before.LastIndexOfAny('\n', '\r', '\uFEFF') + 1;

    /// <summary>Returns the range from the start of this span to the end of <paramref name="last"/>.</summary>
    public SqlSpan To(SqlSpan last) => IsKnown && last.End > End ? this with { Length = last.End - Start } : this;

    /// <summary>Returns two lines: the text around the span, and carets below the span. Long lines are shortened.</summary>
    public string Excerpt()
    {
        if (Source is null)
        {
            return "";
        }

        int rest = Source.AsSpan(Start).IndexOfAny('\n', '\r');
        int lineEnd = rest < 0 ? Source.Length : Start + rest;
        int from = Math.Max(LineStart, Start - MaxContextLength);
        int to = Math.Min(lineEnd, Start + MaxContextLength);
        string prefix = from > LineStart ? "..." : "";

        // A tab would misalign the carets, and a terminal would execute an escape sequence.
        string line = string.Concat(Source[from..to].EnumerateRunes().Select(rune => Rune.IsControl(rune) ? " " : $"{rune}"));
        string carets = new('^', Math.Max(1, Math.Min(End, to) - Start));
        return $"{prefix}{line}{(to < lineEnd ? "..." : "")}\n{new string(' ', prefix.Length + Start - from)}{carets}";
    }

    public override string ToString() => $"line {Line}, column {Column}";
}
