using System.Globalization;
using System.Text;

namespace ActorBroker.Coordination.Subscriptions;

/// <summary>
/// Writes a regular expression of RE2 as one of .NET that matches the same names of topics (https://github.com/google/re2/wiki/Syntax). Each character becomes a
/// class, so that nothing remains that means something else in .NET. Names are matched as a whole and have no line breaks: greediness, the names of groups
/// and the flags for lines make no difference.
/// </summary>
internal sealed class PatternTranslator
{
    /// <summary>What is wrong with an expression that would take much memory.</summary>
    public const string TooLarge = "it is too large when its repetitions are expanded";

    /// <summary>In characters and classes, with repetitions that have a count written out.</summary>
    private const int MaxSize = 10_000;

    private const int MaxDepth = 200;
    private const int MaxRepetitions = 1_000;

    private readonly PatternScanner scanner;
    private readonly CharacterReader characters;
    private readonly StringBuilder output = new(@"\A(?:");
    private readonly Stack<Group> groups = [];
    private readonly HashSet<string> groupNames = [];
    private Atom? last;
    private int endOfRepetition;
    private long size;

    private PatternTranslator(string text)
    {
        scanner = new PatternScanner(text);
        characters = new CharacterReader(scanner);
    }

    /// <exception cref="PatternException">It is none of RE2's, or too large.</exception>
    public static string Translate(string text) => new PatternTranslator(text).Translate();

    private string Translate()
    {
        while (!scanner.AtEnd)
        {
            TranslateNext();
            if (size > MaxSize)
            {
                throw new PatternException(TooLarge);
            }
        }

        return groups.Count == 0
            ? output.Append(@")\z").ToString()
            : throw new PatternException($"the group that starts at {groups.Peek().Position} is not closed");
    }

    private void TranslateNext()
    {
        if (scanner.TryTake("("))
        {
            OpenGroup();
        }
        else if (scanner.TryTake(")"))
        {
            CloseGroup();
        }
        else if (scanner.TryTake("|"))
        {
            output.Append('|');
            last = null;
        }
        else if (scanner.TryTake(@"\Q"))
        {
            WriteQuoted(scanner.TakeUntil(@"\E") ?? scanner.TakeRest());
        }
        else if (!TryRepeat() && !TryWriteAnchor())
        {
            WriteCharacter(characters.Take());
        }
    }

    private void WriteQuoted(string quoted)
    {
        var inner = new PatternScanner(quoted);
        while (!inner.AtEnd)
        {
            WriteCharacter(characters.Range(inner.Take()));
        }
    }

    private void WriteCharacter(AsciiSet set)
    {
        Begin(1);
        set.WriteTo(output);
    }

    private bool TryWriteAnchor()
    {
        var anchor = scanner.TryTake("^") || scanner.TryTake(@"\A") ? @"\A"
            : scanner.TryTake("$") || scanner.TryTake(@"\z") ? @"\z"
            : scanner.TryTake(@"\b") ? @"\b"
            : scanner.TryTake(@"\B") ? @"\B"
            : null;
        if (anchor is null)
        {
            return false;
        }

        Begin(1);
        output.Append("(?:").Append(anchor).Append(')');
        return true;
    }

    private void Begin(int atomSize)
    {
        last = new Atom(output.Length, atomSize, IsRepeated: false);
        size += atomSize;
    }

    private bool TryRepeat()
    {
        var start = scanner.Position;
        if (TakeRepetition() is not { } repetition)
        {
            return false;
        }

        scanner.TryTake("?");
        if (last is not { } atom)
        {
            throw new PatternException($"there is nothing to repeat before {scanner.Since(start)}");
        }

        if (endOfRepetition == start && start > 0)
        {
            throw new PatternException($"{scanner.Since(start)} follows another repetition");
        }

        if (atom.IsRepeated)
        {
            output.Insert(atom.Start, "(?:").Append(')');
        }

        output.Append(repetition.Text);
        size += atom.Size * (repetition.Copies - 1);
        last = atom with { Size = atom.Size * repetition.Copies, IsRepeated = true };
        endOfRepetition = scanner.Position;
        return true;
    }

    private Repetition? TakeRepetition()
    {
        foreach (var simple in (ReadOnlySpan<string>)["*", "+", "?"])
        {
            if (scanner.TryTake(simple))
            {
                return new Repetition(simple, 1);
            }
        }

        var start = scanner.Position;
        if (scanner.TryTake("{") && TakeCount() is { } min)
        {
            int? max = min;
            if (scanner.TryTake(","))
            {
                max = TakeCount();
            }

            if (scanner.TryTake("}"))
            {
                return min <= MaxRepetitions && (max is null || (max >= min && max <= MaxRepetitions))
                    ? new Repetition(scanner.Since(start), Math.Max(max ?? min, 1))
                    : throw new PatternException($"{scanner.Since(start)} is not a repetition count from 0 to {MaxRepetitions}");
            }
        }

        // Braces with anything else in them are characters.
        scanner.Return(start);
        return null;
    }

    /// <summary>Null where there is none, or one that begins with a zero.</summary>
    private int? TakeCount()
    {
        var digits = scanner.TakeWhile("0123456789", int.MaxValue);
        return digits is "" or ['0', _, ..] ? null : int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : int.MaxValue;
    }

    private void OpenGroup()
    {
        if (groups.Count == MaxDepth)
        {
            throw new PatternException($"its groups are nested more than {MaxDepth} levels deep");
        }

        var start = scanner.Position - 1;
        if (!scanner.TryTake("?"))
        {
            Push(start);
        }
        else if (scanner.TryTake("=") || scanner.TryTake("!") || scanner.TryTake("<=") || scanner.TryTake("<!"))
        {
            throw new PatternException($"{scanner.Since(start)} is a lookahead or lookbehind, which RE2 does not support");
        }
        else if (scanner.TryTake("P<") || scanner.TryTake("<"))
        {
            var name = scanner.TakeUntil(">");
            var isName = name is { Length: > 0 } && name.All(static character => char.IsAsciiLetterOrDigit(character) || character == '_');
            if (!isName || !groupNames.Add(name!))
            {
                throw new PatternException($"{scanner.Since(start)} has an invalid or duplicate group name");
            }

            Push(start);
        }
        else
        {
            TakeFlags(start);
        }
    }

    /// <summary>As in <c>(?i)</c>, which is for the rest of the group around it, or <c>(?i:</c>, which begins one.</summary>
    private void TakeFlags(int start)
    {
        var (ignoresCase, isNegated, hasFlag) = (characters.IgnoresCase, false, false);
        while (!scanner.AtEnd)
        {
            var flag = scanner.Take();
            switch (flag)
            {
                case 'i' or 'm' or 's' or 'U':
                    ignoresCase = flag == 'i' ? !isNegated : ignoresCase;
                    hasFlag = true;
                    continue;
                case '-' when !isNegated:
                    (isNegated, hasFlag) = (true, false);
                    continue;
                case ':' when hasFlag || !isNegated:
                    Push(start);
                    characters.IgnoresCase = ignoresCase;
                    return;
                case ')' when hasFlag || !isNegated:
                    characters.IgnoresCase = ignoresCase;
                    return;
            }

            break;
        }

        throw new PatternException($"{scanner.Since(start)} is not valid in RE2");
    }

    private void Push(int position)
    {
        groups.Push(new Group(position + 1, output.Length, size, characters.IgnoresCase));
        output.Append("(?:");
        last = null;
    }

    private void CloseGroup()
    {
        if (!groups.TryPop(out var group))
        {
            throw new PatternException($"the parenthesis at {scanner.Position} is unmatched");
        }

        output.Append(')');
        characters.IgnoresCase = group.IgnoresCase;
        last = new Atom(group.Start, size - group.SizeBefore, IsRepeated: false);
    }

    /// <param name="Copies">How often it counts for the size.</param>
    private readonly record struct Repetition(string Text, int Copies);

    /// <summary>What a repetition repeats.</summary>
    /// <param name="Start">In the output.</param>
    private readonly record struct Atom(int Start, long Size, bool IsRepeated);

    /// <param name="Position">In the expression, from 1.</param>
    /// <param name="Start">In the output.</param>
    private readonly record struct Group(int Position, int Start, long SizeBefore, bool IgnoresCase);
}
