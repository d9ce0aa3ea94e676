using System.Collections.Frozen;

namespace ActorBroker.Coordination.Subscriptions;

/// <summary>The classes of characters that RE2 has a name for.</summary>
internal static class CharacterClasses
{
    private const string Letters = "azAZ";

    /// <summary>Scripts that have no character below 128.</summary>
    private const string OtherScripts =
        "Arabic Armenian Avestan Balinese Bamum Batak Bengali Bopomofo Brahmi Braille Buginese Buhid Canadian_Aboriginal Carian Cham Cherokee Coptic Cuneiform Cypriot Cyrillic Deseret "
        + "Devanagari Egyptian_Hieroglyphs Ethiopic Georgian Glagolitic Gothic Greek Gujarati Gurmukhi Han Hangul Hanunoo Hebrew Hiragana Imperial_Aramaic Inherited "
        + "Inscriptional_Pahlavi Inscriptional_Parthian Javanese Kaithi Kannada Katakana Kayah_Li Kharoshthi Khmer Lao Lepcha Limbu Linear_B Lisu Lycian Lydian Malayalam Mandaic "
        + "Meetei_Mayek Mongolian Myanmar New_Tai_Lue Nko Ogham Ol_Chiki Old_Italic Old_Persian Old_South_Arabian Old_Turkic Oriya Osmanya Phags_Pa Phoenician Rejang Runic Samaritan "
        + "Saurashtra Shavian Sinhala Sundanese Syloti_Nagri Syriac Tagalog Tagbanwa Tai_Le Tai_Tham Tai_Viet Tamil Telugu Thaana Thai Tibetan Tifinagh Ugaritic Unknown Vai Yi";

    /// <summary>As in <c>\d</c>; the capital letter means the others.</summary>
    public static FrozenDictionary<char, AsciiSet> Perl { get; } = new Dictionary<char, AsciiSet>
    {
        ['d'] = AsciiSet.Ranges("09"),
        ['s'] = AsciiSet.Ranges("\t\n\f\r  "),
        ['w'] = AsciiSet.Ranges("09AZaz__"),
    }.ToFrozenDictionary();

    /// <summary>As in <c>[[:alpha:]]</c>.</summary>
    public static FrozenDictionary<string, AsciiSet> Posix { get; } = new Dictionary<string, AsciiSet>
    {
        ["alnum"] = AsciiSet.Ranges("09azAZ"),
        ["alpha"] = AsciiSet.Ranges(Letters),
        ["ascii"] = AsciiSet.All,
        ["blank"] = AsciiSet.Ranges("\t\t  "),
        ["cntrl"] = AsciiSet.Ranges("\0\x1F\x7F\x7F"),
        ["digit"] = AsciiSet.Ranges("09"),
        ["graph"] = AsciiSet.Ranges("!~"),
        ["lower"] = AsciiSet.Ranges("az"),
        ["print"] = AsciiSet.Ranges(" ~"),
        ["punct"] = AsciiSet.Ranges("!/:@[`{~"),
        ["space"] = AsciiSet.Ranges("\t\r  "),
        ["upper"] = AsciiSet.Ranges("AZ"),
        ["word"] = AsciiSet.Ranges("09AZaz__"),
        ["xdigit"] = AsciiSet.Ranges("09AFaf"),
    }.ToFrozenDictionary();

    /// <summary>General categories and scripts of Unicode, as in <c>\p{Lu}</c>.</summary>
    public static FrozenDictionary<string, AsciiSet> Unicode { get; } = UnicodeClasses().ToFrozenDictionary();

    private static Dictionary<string, AsciiSet> UnicodeClasses()
    {
        var classes = new Dictionary<string, AsciiSet>
        {
            ["Any"] = AsciiSet.All,
            ["C"] = AsciiSet.Ranges("\0\x1F\x7F\x7F"),
            ["Cc"] = AsciiSet.Ranges("\0\x1F\x7F\x7F"),
            ["L"] = AsciiSet.Ranges(Letters),
            ["Ll"] = AsciiSet.Ranges("az"),
            ["Lu"] = AsciiSet.Ranges("AZ"),
            ["N"] = AsciiSet.Ranges("09"),
            ["Nd"] = AsciiSet.Ranges("09"),
            ["P"] = AsciiSet.Ranges("!#%*,/:;?@[]__{{}}"),
            ["Pc"] = AsciiSet.Ranges("__"),
            ["Pd"] = AsciiSet.Ranges("--"),
            ["Pe"] = AsciiSet.Ranges("))]]}}"),
            ["Po"] = AsciiSet.Ranges("!#%'**,,./:;?@\\\\"),
            ["Ps"] = AsciiSet.Ranges("(([[{{"),
            ["S"] = AsciiSet.Ranges("$$++<>^^``||~~"),
            ["Sc"] = AsciiSet.Ranges("$$"),
            ["Sk"] = AsciiSet.Ranges("^^``"),
            ["Sm"] = AsciiSet.Ranges("++<>||~~"),
            ["Z"] = AsciiSet.Ranges("  "),
            ["Zs"] = AsciiSet.Ranges("  "),
            ["Latin"] = AsciiSet.Ranges(Letters),
            ["Common"] = ~AsciiSet.Ranges(Letters),
        };
        foreach (var name in $"Cf Co Cs Lm Lo Lt M Mc Me Mn Nl No Pf Pi So Zl Zp {OtherScripts}".Split(' '))
        {
            classes.Add(name, default);
        }

        return classes;
    }
}
