using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas;

/// <summary>The properties that an ECMA-262 pattern names in <c>\p{…}</c>. .NET has data only for the general categories.</summary>
internal static partial class UnicodeProperties
{
    /// <summary>The names of each general category, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[][] CategoryNames = Array.ConvertAll(
        [
            "Lu Uppercase_Letter", "Ll Lowercase_Letter", "Lt Titlecase_Letter", "Lm Modifier_Letter", "Lo Other_Letter",
            "Mn Nonspacing_Mark", "Mc Spacing_Mark", "Me Enclosing_Mark", "Nd Decimal_Number digit", "Nl Letter_Number", "No Other_Number",
            "Zs Space_Separator", "Zl Line_Separator", "Zp Paragraph_Separator", "Cc Control cntrl", "Cf Format", "Cs Surrogate",
            "Co Private_Use", "Pc Connector_Punctuation", "Pd Dash_Punctuation", "Ps Open_Punctuation", "Pe Close_Punctuation",
            "Pi Initial_Punctuation", "Pf Final_Punctuation", "Po Other_Punctuation", "Sm Math_Symbol", "Sc Currency_Symbol",
            "Sk Modifier_Symbol", "So Other_Symbol", "Cn Unassigned",
        ],
        static (string names) => names.Split(' '));

    private static readonly Lazy<ILookup<UnicodeCategory, (int, int)>> Categories =
        new(static () => ScanCategories().ToLookup(static run => run.Category, static run => run.Range));

    [GeneratedRegex(
        "^((Script|sc|Script_Extensions|scx)=[A-Z][A-Za-z_]+|Alpha(betic)?|Bidi_(C|Control|M|Mirrored)|Case_Ignorable|CI|Cased"
        + "|Changes_When_((NFKC_)?Casefolded|Casemapped|(Lower|Title|Upper)cased)|CW(CF|CM|KCF|L|T|U)|Dash|Default_Ignorable_Code_Point|DI"
        + "|Dep(recated)?|Dia(critic)?|Emoji(_Component|_Modifier(_Base)?|_Presentation)?|E(Comp|Mod|Base|Pres)|Extended_Pictographic"
        + "|ExtPict|Ext(ender)?|Grapheme_(Base|Extend)|Gr_(Base|Ext)|IDS_(Binary|Trinary)_Operator|IDS[BT]|X?ID(_Continue|_Start|C|S)"
        + "|Ideo(graphic)?|Join_C(ontrol)?|Logical_Order_Exception|LOE|Math|Noncharacter_Code_Point|NChar|Pattern_(Syntax|White_Space)"
        + "|Pat_(Syn|WS)|Quotation_Mark|QMark|Radical|Regional_Indicator|RI|Sentence_Terminal|STerm|Soft_Dotted|SD"
        + "|Term(inal_Punctuation)?|Unified_Ideograph|UIdeo|Variation_Selector|VS)$")]
    private static partial Regex OtherStandardNames { get; }

    /// <summary>Returns null if ECMA-262 has no such property.</summary>
    /// <exception cref="NotSupportedException">The property is valid, but its members are not known.</exception>
    public static CodePointSet? Find(string name) => name.Split('=') switch
    {
        ["General_Category" or "gc", var category] => Category(category),
        ["Script" or "sc", var script] => Assigned(Script(script)),
        _ => Category(name) ?? Binary(name),
    } ?? (OtherStandardNames.IsMatch(name) ? throw new NotSupportedException($"the Unicode property {name} is not supported") : null);

    private static CodePointSet? Category(string name)
    {
        string[] wanted = name switch
        {
            "L" or "Letter" or "M" or "Mark" or "N" or "Number" or "P" or "Punctuation" or "S" or "Symbol" or "Z" or "C" => [name[..1]],
            "Combining_Mark" => ["M"],
            "punct" => ["P"],
            "Separator" => ["Z"],
            "Other" => ["C"],
            "LC" or "Cased_Letter" => ["Lu", "Ll", "Lt"],
            _ => [name],
        };
        var members = CategoryNames.Index().Where(entry => entry.Item.Append(entry.Item[0][..1]).Intersect(wanted).Any()).ToList();
        return members is [] ? null : new(members.SelectMany(static entry => Categories.Value[(UnicodeCategory)entry.Index]));
    }

    private static CodePointSet? Binary(string name) => name switch
    {
        "Any" => new CodePointSet().Complement(),
        "Assigned" => Category("Cn")!.Complement(),
        "ASCII" => CodePointSet.Parse("0-7F"),
        "ASCII_Hex_Digit" or "AHex" => CodePointSet.Parse("30-39 41-46 61-66"),
        "Hex_Digit" or "Hex" => CodePointSet.Parse("30-39 41-46 61-66 FF10-FF19 FF21-FF26 FF41-FF46"),
        "White_Space" or "WSpace" or "space" => CodePointSet.Union(Category("Z")!, CodePointSet.Parse("9-D 85")),
        "Uppercase" or "Upper" =>
            CodePointSet.Union(Category("Lu")!, CodePointSet.Parse("2160-216F 24B6-24CF 1F130-1F149 1F150-1F169 1F170-1F189")),
        "Lowercase" or "Lower" => CodePointSet.Union(Category("Ll")!, Assigned(
            "AA BA 2B0-2B8 2C0-2C1 2E0-2E4 345 37A 10FC 1D2C-1D6A 1D78 1D9B-1DBF 2071 207F 2090-209C 2170-217F 24D0-24E9 2C7C-2C7D "
            + "A69C-A69D A770 A7F1-A7F4 A7F8-A7F9 AB5C-AB5F AB69 10780 10783-107BA 1E030-1E06D")!),
        _ => null,
    };

    /// <summary>Returns a script's ranges in Unicode 17. They may span unassigned code points.</summary>
    private static string? Script(string name) => name switch
    {
        "Arabic" or "Arab" => "600-604 606-60B 60D-61A 61C-61E 620-63F 641-64A 656-66F 671-6DC 6DE-6FF 750-77F 870-8E1 8E3-8FF "
            + "FB50-FD3D FD40-FDFF FE70-FEFC 10E60-10E7E 10EC2-10EFF 1EE00-1EEF1",
        "Armenian" or "Armn" => "531-58F FB13-FB17",
        "Bengali" or "Beng" => "980-9FE",
        "Cyrillic" or "Cyrl" => "400-484 487-52F 1C80-1C8A 1D2B 1D78 2DE0-2DFF A640-A69F FE2E-FE2F 1E030-1E08F",
        "Devanagari" or "Deva" => "900-950 955-963 966-97F A8E0-A8FF 11B00-11B09",
        "Georgian" or "Geor" => "10A0-10FA 10FC-10FF 1C90-1CBF 2D00-2D2D",
        "Greek" or "Grek" => "370-373 375-37D 37F-384 386 388-3E1 3F0-3FF 1D26-1D2A 1D5D-1D61 1D66-1D6A 1DBF 1F00-1FFE 2126 AB65 "
            + "10140-1018E 101A0 1D200-1D245",
        "Han" or "Hani" => "2E80-2FD5 3005 3007 3021-3029 3038-303B 3400-4DBF 4E00-9FFF F900-FAD9 16FE2-16FE3 16FF0-16FF6 20000-33479",
        "Hangul" or "Hang" => "1100-11FF 302E-302F 3131-318E 3200-321E 3260-327E A960-A97C AC00-D7FB FFA0-FFDC",
        "Hebrew" or "Hebr" => "591-5F4 FB1D-FB4F",
        "Hiragana" or "Hira" => "3041-3096 309D-309F 1B001-1B11F 1B132-1B152 1F200",
        "Katakana" or "Kana" => "30A1-30FA 30FD-30FF 31F0-31FF 32D0-32FE 3300-3357 FF66-FF6F FF71-FF9D 1AFF0-1B000 1B120-1B122 1B155-1B167",
        "Latin" or "Latn" => "41-5A 61-7A AA BA C0-D6 D8-F6 F8-2B8 2E0-2E4 1D00-1D25 1D2C-1D5C 1D62-1D65 1D6B-1D77 1D79-1DBE 1E00-1EFF "
            + "2071 207F 2090-209C 212A-212B 2132 214E 2160-2188 2C60-2C7F A722-A787 A78B-A7FF AB30-AB5A AB5C-AB64 AB66-AB69 FB00-FB06 "
            + "FF21-FF3A FF41-FF5A 10780-107BA 1DF00-1DF2A",
        "Tamil" or "Taml" => "B82-BFA 11FC0-11FFF",
        "Thai" => "E01-E3A E40-E5B",
        _ => null,
    };

    private static CodePointSet? Assigned(string? ranges) => ranges is null ? null : CodePointSet.Parse(ranges).Except(Category("Cn")!);

    private static IEnumerable<(UnicodeCategory Category, (int, int) Range)> ScanCategories()
    {
        for (int first = 0, next = 0; first <= CodePointSet.MaxCodePoint; first = next)
        {
            var category = CharUnicodeInfo.GetUnicodeCategory(first);
            while (next <= CodePointSet.MaxCodePoint && CharUnicodeInfo.GetUnicodeCategory(next) == category)
            {
                next++;
            }

            yield return (category, (first, next - 1));
        }
    }
}
