using System.Globalization;

namespace ActorBroker.Model.Patterns;

/// <summary>Character classes and escaped characters.</summary>
internal sealed partial class RegexDialect
{
    private const int MaxClassDepth = 32;
    private const int MaxRanges = 100_000;

    /// <summary>The ASCII ranges of each POSIX class, and its .NET equivalent under Java's flag <c>U</c>.</summary>
    private static readonly Dictionary<string, (string Ascii, string Unicode)> PosixClasses = new(StringComparer.OrdinalIgnoreCase)
    {
        ["Alnum"] = ("09AZaz", @"[\p{L}\p{Nl}\d]"),
        ["Alpha"] = ("AZaz", @"[\p{L}\p{Nl}]"),
        ["ASCII"] = ("\0\u007F", @"[\x00-\x7F]"),
        ["Blank"] = ("  \t\t", @"[\t\p{Zs}]"),
        ["Cntrl"] = ("\0\u001F\u007F\u007F", @"\p{Cc}"),
        ["Digit"] = ("09", @"\d"),
        ["Graph"] = ("!~", @"[^\s\p{Cc}\p{Cn}]"),
        ["Lower"] = ("az", @"\p{Ll}"),
        ["Print"] = (" ~", @"[^\p{Zl}\p{Zp}\p{Cc}\p{Cn}]"),
        ["Punct"] = ("!/:@[`{~", @"\p{P}"),
        ["Space"] = ("  \t\r", @"\s"),
        ["Upper"] = ("AZ", @"\p{Lu}"),
        ["Word"] = ("09AZaz__", @"\w"),
        ["XDigit"] = ("09AFaf", @"[\dA-Fa-f]"),
    };

    private int rangeCount;

    /// <summary>Reads a class after its opening bracket, including Java's nested classes and intersections.</summary>
    private CharRanges ReadClass(int depth)
    {
        var isNegated = TryRead("^");
        var set = ReadUnion(depth);
        while (TryRead("&&"))
        {
            set = IsAt("]") ? set : set.Intersect(ReadUnion(depth));
        }

        position++;
        return isNegated ? set.Complement() : set;
    }

    private CharRanges ReadUnion(int depth)
    {
        var items = new List<CharRanges>();
        for (SkipComments(); items.Count == 0 || !(IsAt("]") || (!isRe2 && IsAt("&&"))); SkipComments())
        {
            if (depth > MaxClassDepth || rangeCount > MaxRanges)
            {
                throw Invalid("The pattern is too large");
            }

            items.Add(ReadClassItem(depth));
            rangeCount += items[^1].RangeCount;
        }

        return Fold(CharRanges.Union(items));
    }

    private CharRanges ReadClassItem(int depth)
    {
        if (isRe2 && TryRead("[:"))
        {
            return TryRead("^") ? PosixClass(ReadUntil(":]")).Complement() : PosixClass(ReadUntil(":]"));
        }

        if (!isRe2 && TryRead("["))
        {
            return ReadClass(depth + 1);
        }

        if (TryRead(@"\Q"))
        {
            return CharRanges.Of(string.Concat(ReadQuoted().Select(static quoted => new string(quoted, 2))));
        }

        var isEscaped = TryRead(@"\");
        var first = Read();
        if (isEscaped && ReadPredefinedClass(first) is { } set)
        {
            return set;
        }

        first = isEscaped ? ReadEscapedChar(first) : first;
        var isRange = !IsAt("-]") && (isRe2 || !IsAt("-[")) && TryRead("-");
        var last = !isRange ? first : TryRead(@"\") ? ReadEscapedChar(Read()) : Read();
        return first <= last ? CharRanges.Of($"{first}{last}") : throw Invalid("Reversed character range");
    }

    /// <summary>Returns null if the escaped letter does not name a class.</summary>
    private CharRanges? ReadPredefinedClass(char letter)
    {
        var set = letter switch
        {
            'd' or 'D' => PosixClass("Digit"),
            'w' or 'W' => PosixClass("Word"),
            's' or 'S' => isRe2 ? CharRanges.Of("  \t\n\f\r") : PosixClass("Space"),
            'h' or 'H' when !isRe2 => CharRanges.OfUnicodeClass(@"[\t\u180E\p{Zs}]"),
            'v' or 'V' when !isRe2 => CharRanges.Of("\n\r\u0085\u0085\u2028\u2029"),
            'p' or 'P' => Fold(PropertyClass(TryRead("{") ? ReadUntil("}") : $"{Read()}")),
            _ => null,
        };
        return char.IsAsciiLetterUpper(letter) ? set?.Complement() : set;
    }

    private CharRanges PropertyClass(string name)
    {
        if (!isRe2 && PosixClasses.ContainsKey(name))
        {
            return PosixClass(name);
        }

        return CharRanges.OfUnicodeClass(name switch
        {
            "IsAlphabetic" => PosixClasses["Alpha"].Unicode,
            "IsLetter" or "javaLetter" => @"\p{L}",
            "IsLowercase" or "javaLowerCase" => @"\p{Ll}",
            "IsUppercase" or "javaUpperCase" => @"\p{Lu}",
            ['I', 's', .. var posix] when PosixClasses.TryGetValue(posix, out var known) => known.Unicode,
            ['I', 's', .. { Length: <= 2 } category] => $@"\p{{{category}}}",
            ['I', 'n', .. var block] => $@"\p{{Is{block}}}",
            _ => $@"\p{{{name}}}",
        });
    }

    private CharRanges PosixClass(string name) => PosixClasses.TryGetValue(name, out var known)
        ? Fold(HasUnicodeClasses ? CharRanges.OfUnicodeClass(known.Unicode) : CharRanges.Of(known.Ascii))
        : throw Invalid($"Unknown character class '{name}'");

    private CharRanges Fold(CharRanges set) => flags.Contains('i') ? set.FoldAsciiCase() : set;

    private char ReadEscapedChar(char letter) => letter switch
    {
        'a' => '\a',
        'e' => '\e',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\v',
        'c' => (char)(Read() ^ 0x40),
        '0' => ReadOctal(),
        'x' => ParseHex(TryRead("{") ? ReadUntil("}") : $"{Read()}{Read()}"),
        'u' => ParseHex($"{Read()}{Read()}{Read()}{Read()}"),
        _ => char.IsAsciiLetterOrDigit(letter) ? throw Invalid($@"Unsupported escape sequence \{letter}") : letter,
    };

    private char ReadOctal()
    {
        var (value, end) = (0, Math.Min(pattern.Length, position + (isRe2 ? 2 : 3)));
        while (position < end && value * 8 <= byte.MaxValue && pattern[position] is >= '0' and <= '7')
        {
            value = (value * 8) + (Read() - '0');
        }

        return (char)value;
    }

    private char ParseHex(string digits) =>
        ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
            ? (char)code
            : throw Invalid($"'{digits}' is not a hexadecimal number up to FFFF");
}
