using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ActorBroker.Cli.Sql;

/// <summary>A value to print.</summary>
/// <param name="Text">A string's content, the JSON of any other value, or null for NULL.</param>
internal readonly record struct SqlCell(string? Text, bool IsString = true)
{
    private static readonly SearchValues<char> CsvSpecials = SearchValues.Create(",;\t\"\r\n");

    public bool IsNumber => !IsString && Text is ['-' or (>= '0' and <= '9'), ..];

    public static SqlCell From(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.Undefined => default,
        JsonValueKind.String => new(value.GetString()),
        _ => new(value.GetRawText(), IsString: false),
    };

    /// <summary>Escapes the characters that a terminal would execute, or that reverse the direction of text.</summary>
    public static string Printable(string text) => !text.Any(IsUnprintable) ? text : string.Concat(text.Select(static one => one switch
    {
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        _ => IsUnprintable(one) ? @"\u" + ((int)one).ToString("X4", CultureInfo.InvariantCulture) : one.ToString(),
    }));

    /// <summary>Escapes as <see cref="Printable"/> does, but preserves lines and indentation.</summary>
    public static string PrintableLines(string text) =>
        string.Join('\n', text.ReplaceLineEndings("\n").Replace("\t", "    ", StringComparison.Ordinal).Split('\n').Select(Printable));

    public string ToJson() => Text is null ? "null" : IsString ? $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(Text)}\"" : Text;

    /// <summary>Returns an RFC 4180 field. Text that a spreadsheet would run as a formula gets a leading apostrophe.</summary>
    public string ToCsv()
    {
        if (Text is null || IsNumber)
        {
            return Text ?? "";
        }

        var isFormula = Text is ['\t' or '\r' or '\n', ..]
            || Text.AsSpan().TrimStart() is ['=' or '+' or '-' or '@' or '＝' or '＋' or '－' or '＠', ..];
        var text = isFormula ? $"'{Text}" : Text;
        return text is "" || text.AsSpan().ContainsAny(CsvSpecials) ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }

    private static bool IsUnprintable(char one) =>
        char.IsControl(one) || one is (>= '\u2028' and <= '\u202E') or (>= '\u2066' and <= '\u2069');
}
