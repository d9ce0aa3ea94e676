using System.Text.RegularExpressions;

namespace ActorBroker.Schemas;

/// <summary>Splits .proto text into words, quoted strings and symbols. A dotted name or a signed number is one word.</summary>
internal sealed partial class ProtoTokenizer(string fileName, string text, WorkBudget budget)
{
    /// <summary>protobuf-net derives JSON names in quadratic time.</summary>
    public const int MaxNameLength = 1_024;

    /// <summary>Bounds the objects that parsing keeps alive, whose collection the CPU budget does not count.</summary>
    private const int MaxTokens = 300_000;

    private int count;
    private string? next;
    private int position;

    /// <summary>Where the last token taken ends in the text.</summary>
    public int Offset { get; private set; }

    /// <summary>The next token, or the empty string at the end.</summary>
    public string Next => next ??= Scan();

    public static bool IsString(string token) => token is ['"' or '\'', ..];

    public static bool IsWord(string token) => token is [var first, ..] && (char.IsLetterOrDigit(first) || first is '_' or '.' or '-');

    public string Take()
    {
        var token = "";
        do
        {
            token += Next;
            (Offset, next) = (position, null);
            if (token.Length > MaxNameLength && !IsString(token))
            {
                throw Error($"a name exceeds {MaxNameLength} characters");
            }
        }
        while (IsContinued(token));
        return token;
    }

    public bool TryTake(string token) => Next == token && Take() == token;

    public void Expect(string token)
    {
        if (!TryTake(token))
        {
            throw Unexpected($"'{token}'");
        }
    }

    public FormatException Unexpected(string expected) =>
        Error(Next.Length == 0 ? $"{expected} is missing at the end of the file" : $"expected {expected} but found '{Next}'");

    public FormatException Error(string message) => Error(message, Offset);

    public FormatException Error(string message, int offset) =>
        new($"{fileName}, line {text.AsSpan(0, offset).Count('\n') + 1}: {message}");

    /// <summary>White space may follow a minus sign, and surround the dots of a name.</summary>
    private bool IsContinued(string token) => IsWord(token) && IsWord(Next) && token switch
    {
        "-" => true,
        ['-' or (>= '0' and <= '9'), ..] or "optional" or "required" or "repeated" or "stream" or "extend" => false,
        _ => token[^1] == '.' || Next[0] == '.',
    };

    private string Scan()
    {
        foreach (var match in Token().EnumerateMatches(text, position))
        {
            budget.Check();
            position = match.Index + match.Length;
            var token = text.AsSpan(match.Index, match.Length);
            if (token is "/*" or "\"" or "'")
            {
                throw Error($"the {(token is "/*" ? "comment" : "string")} is not closed", match.Index);
            }

            if (token is not ['/', '/' or '*', ..])
            {
                return ++count <= MaxTokens ? token.ToString() : throw Error($"the file exceeds {MaxTokens} tokens; split it");
            }
        }

        position = text.Length;
        return "";
    }

    [GeneratedRegex("""//[^\r\n]*|/\*(?s:.*?\*/)?|"(?>(?:[^"\\\n]+|\\.)*)"|'(?>(?:[^'\\\n]+|\\.)*)'|[\w.+-]+|\S""")]
    private static partial Regex Token();
}
