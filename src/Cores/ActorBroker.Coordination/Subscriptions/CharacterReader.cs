using System.Globalization;

namespace ActorBroker.Coordination.Subscriptions;

/// <summary>Reads what stands for one character: itself, an escape, or a class of characters.</summary>
internal sealed class CharacterReader(PatternScanner scanner)
{
    private const string OctalDigits = "01234567";
    private const string HexDigits = "0123456789abcdefABCDEF";
    private const int KelvinSign = 0x212A;
    private const int LongS = 0x17F;

    public bool IgnoresCase { get; set; }

    public AsciiSet Take()
    {
        if (scanner.TryTake("."))
        {
            return AsciiSet.All;
        }

        if (scanner.TryTake("["))
        {
            return TakeClass();
        }

        return TakeNamedClass() ?? Range(TakeCharacter());
    }

    /// <summary>One character as it is; it may be above 127 and still mean one below, when case is ignored.</summary>
    public AsciiSet Range(int character) => Range(character, character);

    private AsciiSet Range(int first, int last)
    {
        var set = AsciiSet.Range(first, last);
        if (!IgnoresCase)
        {
            return set;
        }

        set |= first <= KelvinSign && KelvinSign <= last ? AsciiSet.Of('k') : default;
        set |= first <= LongS && LongS <= last ? AsciiSet.Of('s') : default;
        return set.IgnoringCase();
    }

    private AsciiSet TakeClass()
    {
        var start = scanner.Position - 1;
        var isNegated = scanner.TryTake("^");
        var set = default(AsciiSet);
        for (var isFirst = true; isFirst || !scanner.TryTake("]"); isFirst = false)
        {
            if (scanner.AtEnd)
            {
                throw new PatternException($"the character class that starts at {start + 1} is not closed");
            }

            set |= TakePosixClass() ?? TakeNamedClass() ?? TakeRange();
        }

        return isNegated ? ~set : set;
    }

    private AsciiSet TakeRange()
    {
        var start = scanner.Position;
        var first = TakeCharacter();
        var afterFirst = scanner.Position;
        if (!scanner.TryTake("-") || scanner.AtEnd)
        {
            return Range(first);
        }

        if (scanner.TryTake("]"))
        {
            scanner.Return(afterFirst);
            return Range(first);
        }

        var last = TakeCharacter();
        return last >= first ? Range(first, last) : throw new PatternException($"the range {scanner.Since(start)} ends before it starts");
    }

    private AsciiSet? TakePosixClass()
    {
        var start = scanner.Position;
        if (!scanner.TryTake("[:"))
        {
            return null;
        }

        if (scanner.TakeUntil(":]") is not { } name)
        {
            scanner.Return(start);
            return null;
        }

        var isNegated = name.StartsWith('^');
        return CharacterClasses.Posix.TryGetValue(isNegated ? name[1..] : name, out var set) ? Signed(set, isNegated) : throw NoSuchClass(start);
    }

    /// <summary>As <c>\d</c> and <c>\pN</c>.</summary>
    private AsciiSet? TakeNamedClass()
    {
        var start = scanner.Position;
        foreach (var (letter, set) in CharacterClasses.Perl)
        {
            if (scanner.TryTake($@"\{letter}"))
            {
                return Signed(set, isNegated: false);
            }

            if (scanner.TryTake($@"\{char.ToUpperInvariant(letter)}"))
            {
                return Signed(set, isNegated: true);
            }
        }

        var isNegated = scanner.TryTake(@"\P");
        if (!isNegated && !scanner.TryTake(@"\p"))
        {
            return null;
        }

        var name = scanner.AtEnd ? null : scanner.TryTake("{") ? scanner.TakeUntil("}") : char.ConvertFromUtf32(TakeLetter());
        if (name is ['^', ..])
        {
            (name, isNegated) = (name[1..], !isNegated);
        }

        return name is not null && CharacterClasses.Unicode.TryGetValue(name, out var ofName) ? Signed(ofName, isNegated) : throw NoSuchClass(start);
    }

    private int TakeLetter()
    {
        var letter = scanner.Take();
        return letter is >= 0xD800 and <= 0xDFFF ? '?' : letter;
    }

    private AsciiSet Signed(AsciiSet set, bool isNegated)
    {
        var folded = IgnoresCase ? set.IgnoringCase() : set;
        return isNegated ? ~folded : folded;
    }

    private PatternException NoSuchClass(int start) => new($"{scanner.Since(start)} is not a valid character class");

    private int TakeCharacter()
    {
        var start = scanner.Position;
        if (!scanner.TryTake(@"\"))
        {
            return scanner.Take();
        }

        if (scanner.AtEnd)
        {
            throw new PatternException("it ends with a backslash");
        }

        var escaped = scanner.Take();
        return escaped switch
        {
            'a' => '\a',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            'x' => TakeHex(start),
            >= '0' and <= '7' => TakeOctal(start, escaped),
            _ when escaped > 127 || !char.IsAsciiLetterOrDigit((char)escaped) => escaped,
            _ => throw UnknownEscape(start),
        };
    }

    private int TakeHex(int start)
    {
        var digits = scanner.TryTake("{") ? scanner.TakeUntil("}") : scanner.TakeWhile(HexDigits, 2) is { Length: 2 } two ? two : null;
        return int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var character) && character is >= 0 and <= 0x10FFFF ? character : throw UnknownEscape(start);
    }

    /// <summary>Up to three digits; one alone, but for 0, would be a reference to what a group matched.</summary>
    private int TakeOctal(int start, int first)
    {
        var more = scanner.TakeWhile(OctalDigits, 2);
        return more.Length == 0 && first != '0' ? throw UnknownEscape(start) : Convert.ToInt32((char)first + more, 8);
    }

    private PatternException UnknownEscape(int start) => new($"{scanner.Since(start)} is not valid in RE2");
}
