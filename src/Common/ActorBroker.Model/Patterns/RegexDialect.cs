using System.Text;

namespace ActorBroker.Model.Patterns;

/// <summary>
/// Translates the regular expressions of Java and RE2, which Kafka uses, into .NET's syntax. The dialects differ in
/// character classes, case folding, quoting and group numbering. Other constructs pass through for .NET to validate.
/// </summary>
internal sealed partial class RegexDialect
{
    private const int MaxOutputLength = 1 << 20;

    private readonly string pattern;
    private readonly bool isRe2;
    private readonly StringBuilder output = new();
    private readonly Stack<(int Start, string Flags, string Closer)> groups = new();

    /// <summary>The letters of the inline flags that are in effect.</summary>
    private string flags = "";
    private int position;

    /// <summary>The position in the output of the atom that a quantifier would repeat.</summary>
    private int atomStart;

    private RegexDialect(string pattern, bool isRe2) => (this.pattern, this.isRe2) = (pattern, isRe2);

    private bool HasUnicodeClasses => !isRe2 && flags.Contains('U');

    private bool FoldsUnicodeCase => flags.Contains('i') && (isRe2 || flags.Contains('u') || HasUnicodeClasses);

    /// <exception cref="ArgumentException">The pattern is invalid or too large.</exception>
    public static string FromJava(string pattern) => new RegexDialect(pattern, isRe2: false).Translate();

    /// <exception cref="ArgumentException">The pattern is invalid or too large.</exception>
    public static string FromRe2(string pattern) => new RegexDialect(pattern, isRe2: true).Translate();

    private string Translate()
    {
        for (SkipComments(); position < pattern.Length; SkipComments())
        {
            TranslateNext();
            if (output.Length > MaxOutputLength)
            {
                throw Invalid("The pattern is too large");
            }
        }

        return groups.Count == 0 ? output.ToString() : throw Invalid("Unclosed group");
    }

    private void TranslateNext()
    {
        var next = Read();
        switch (next)
        {
            case '(':
                OpenGroup();
                break;
            case ')':
                (atomStart, flags, var closer) = groups.Count > 0 ? groups.Pop() : throw Invalid("Unmatched ')'");
                output.Append(closer);
                break;
            case '[':
                // .NET folds case before it negates, so a negated class must stay negated.
                var isNegated = IsAt("^");
                AppendFolded(ReadClass(depth: 0).ToPattern(isNegated));
                break;
            case '.':
                AppendAtom(flags.Contains('s') ? "(?s:.)" : isRe2 || flags.Contains('d') ? "." : @"[^\n\r\u0085\u2028\u2029]");
                break;
            case '^' or '$':
                AppendAtom(flags.Contains('m') ? $"(?m:{next})" : $"{next}");
                break;
            case '|':
                output.Append(next);
                break;
            case '*' or '+' or '?':
                AppendQuantifier($"{next}");
                break;
            case '{' when pattern.AsSpan(position).TrimStart("0123456789,") is ['}', ..] && char.IsAsciiDigit(pattern[position]):
                AppendQuantifier($"{{{ReadUntil("}")}}}");
                break;
            case '\\':
                TranslateEscape(Read());
                break;
            default:
                AppendLiteral(next);
                break;
        }
    }

    private void OpenGroup()
    {
        var (opener, closer, outerFlags) = ("(", ")", flags);
        if (Array.Find(["?=", "?!", "?<=", "?<!", "?>"], (string prefix) => TryRead(prefix)) is { } kind)
        {
            opener += kind;
        }
        else if (TryRead("?<") || (isRe2 && TryRead("?P<")))
        {
            // .NET numbers named groups last. The extra unnamed group gets the number that Java assigns.
            (opener, closer) = ($"((?<{ReadUntil(">")}>", "))");
        }
        else if (TryRead("?"))
        {
            ReadFlags();
            if (Read() == ')')
            {
                return;
            }

            opener = "(?:";
        }

        groups.Push((output.Length, outerFlags, closer));
        output.Append(opener);
    }

    private void ReadFlags()
    {
        var enables = true;
        while (!IsAt(":") && !IsAt(")"))
        {
            enables &= !TryRead("-");
            var flag = Read().ToString();
            flags = (isRe2 ? "imsU" : "idmsuxU").Contains(flag, StringComparison.Ordinal)
                ? flags.Replace(flag, "", StringComparison.Ordinal) + (enables ? flag : "")
                : throw Invalid($"Unknown inline flag '{flag}'");
        }
    }

    private void TranslateEscape(char letter)
    {
        switch (letter)
        {
            case 'Q':
                foreach (var quoted in ReadQuoted())
                {
                    AppendLiteral(quoted);
                }

                break;
            case 'A' or 'b' or 'B' or 'G' or 'z' or 'Z':
                AppendAtom($@"\{letter}");
                break;
            case 'R' when !isRe2:
                AppendAtom(@"(?:\r\n|[\n-\r\u0085\u2028\u2029])");
                break;
            case 'k' or (>= '1' and <= '9'):
                var reference = letter == 'k' ? $"k{ReadUntil(">")}>" : $"{letter}";
                AppendAtom($@"(?{(flags.Contains('i') ? "i" : "")}:\{reference})");
                break;
            case var _ when ReadPredefinedClass(letter) is { } set:
                AppendAtom(set.ToPattern());
                break;
            default:
                AppendLiteral(ReadEscapedChar(letter));
                break;
        }
    }

    private void AppendQuantifier(string quantifier)
    {
        output.Append(quantifier);
        if (TryRead("?"))
        {
            output.Append('?');
        }
        else if (!isRe2 && TryRead("+"))
        {
            output.Insert(atomStart, "(?>").Append(')');
        }
    }

    private void AppendLiteral(char literal) => AppendFolded(
        flags.Contains('i') && char.IsAsciiLetter(literal) ? $"[{literal}{(char)(literal ^ 0x20)}]" : $@"\u{(int)literal:X4}");

    private void AppendFolded(string atom) => AppendAtom(FoldsUnicodeCase ? $"(?i:{atom})" : atom);

    private void AppendAtom(string atom)
    {
        atomStart = output.Length;
        output.Append(atom);
    }

    private void SkipComments()
    {
        while (flags.Contains('x') && position < pattern.Length && pattern[position] is '#' or ' ' or (>= '\t' and <= '\r'))
        {
            if (Read() == '#')
            {
                ReadUntil("\n", isOptional: true);
            }
        }
    }

    private string ReadQuoted() => ReadUntil(@"\E", isOptional: true);

    private string ReadUntil(string terminator, bool isOptional = false)
    {
        var end = pattern.IndexOf(terminator, position, StringComparison.Ordinal);
        var text = end >= 0 ? pattern[position..end] : isOptional ? pattern[position..] : throw Invalid($"Missing '{terminator}'");
        position = end >= 0 ? end + terminator.Length : pattern.Length;
        return text;
    }

    private char Read() => position < pattern.Length ? pattern[position++] : throw Invalid("Unexpected end of the pattern");

    private bool IsAt(string text) => pattern.AsSpan(position).StartsWith(text, StringComparison.Ordinal);

    private bool TryRead(string text)
    {
        var isFound = IsAt(text);
        position += isFound ? text.Length : 0;
        return isFound;
    }

    private ArgumentException Invalid(string reason) => new($"{reason} at offset {position}.");
}
