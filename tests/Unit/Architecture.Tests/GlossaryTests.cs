using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>The code speaks as docs/reference/glossary.md does.</summary>
public sealed partial class GlossaryTests
{
    /// <summary>Words for people alone.</summary>
    private static readonly string[] NotInNames = ["supervision", "torn tail"];

    /// <summary>Names that only we understood.</summary>
    private static readonly string[] Former = ["Burial", "Bury", "Lonely", "LookAround", "LookForSilent", "OfTheDead", "ReplicaSeat", "TellOrHold", "Vacant"];

    private static readonly HashSet<string> Names = [.. NamesIn(SourceFile.Rooms)];

    public static TheoryData<string> Words => new(
        Row().Matches(File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "glossary.md"))).SelectMany(static row => row.Groups[1].Value.Split(", ")).Where(static word => word != "word"));

    [Theory]
    [MemberData(nameof(Words))]
    public void A_word_that_is_explained_is_in_names_of_the_code(string word)
    {
        var name = word.Replace("to ", "", StringComparison.Ordinal).Replace(" ", "", StringComparison.Ordinal);

        Assert.Equal(!NotInNames.Contains(word), Names.Any(known => known.Contains(name, StringComparison.OrdinalIgnoreCase)));
    }

    [Fact]
    public void Words_that_were_given_up_do_not_come_back() =>
        Assert.DoesNotContain(NamesIn(SourceFile.All), static name => Former.Any(former => name.Contains(former, StringComparison.OrdinalIgnoreCase)));

    private static IEnumerable<string> NamesIn(IEnumerable<SourceFile> files) => files.SelectMany(static file => Name().Matches(file.Code).Select(static name => name.Value));

    [GeneratedRegex(@"^\| ([^|]+) \|", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"[A-Za-z]\w+")]
    private static partial Regex Name();
}
