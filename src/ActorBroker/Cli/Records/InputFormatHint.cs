using System.Text.RegularExpressions;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Records;

/// <summary>Notices in the first two lines of standard input that they are rows of a file, and not records.</summary>
internal sealed partial class InputFormatHint
{
    private const int MaxBytes = 4096;

    private string? first;
    private bool isDone;

    /// <summary>Returns a warning at most once.</summary>
    public string? Observe(byte[] line)
    {
        if (isDone)
        {
            return null;
        }

        var text = TextInput.Decode(line.AsSpan(0, Math.Min(line.Length, MaxBytes))).Trim('\uFEFF', ' ', '\r');
        var format = first is null
            ? text == "[" || ArrayOfObjects().IsMatch(text) ? "json" : null
            : Header().Match(first) is { Success: true } header && text.Any(char.IsAsciiDigit)
                && text.Count(header.Groups[1].ValueSpan[0].Equals) >= header.Groups[1].Captures.Count ? "csv" : null;
        (isDone, first) = (first is not null || format is not null, text);
        return format is null
            ? null
            : $"the input looks like {(format == "csv" ? "CSV" : "a JSON array")}, but each line becomes a record. "
                + $"Use --input-format {format} for a record for each row, or --input-format lines to hide this warning.";
    }

    [GeneratedRegex(@"^\[\s*\{")]
    private static partial Regex ArrayOfObjects();

    [GeneratedRegex(@"^""?\p{L}[\w ]*""?(?:([,;\t])""?\p{L}[\w ]*""?)+$")]
    private static partial Regex Header();
}
