namespace ActorBroker.Hocon.Tests;

public sealed class HoconExpansionTests
{
    [Theory]
    [InlineData("text", "@@")]
    [InlineData("[1]", "@ @")]
    [InlineData("1", "[@, @]")]
    [InlineData("1", "{ left = @, right = @ }")]
    [InlineData("{ x = 1 }", "@ { left = @ } { right = @ }")]
    public void Doubling_substitutions_are_rejected_in_either_order(string first, string next)
    {
        var lines = Enumerable.Range(1, 40).Select(i => $"v{i} = {next.Replace("@", $"${{v{i - 1}}}")}").Prepend($"v0 = {first}");

        Assert.Contains("expands beyond the limit", Error(new HoconSource(string.Join('\n', lines))));
        Assert.Contains("expands beyond the limit", Error(new HoconSource(string.Join('\n', lines.Reverse()))));
    }

    [Fact]
    public void Doubling_includes_are_rejected()
    {
        static HoconSource Level(int i) => new(i == 0 ? "a = 1" : "include \"next\"\ninclude \"next\"", $"{i}", _ => Level(i - 1));

        Assert.Contains("limit of 2000 includes", Error(Level(40)));
    }

    [Fact]
    public void An_object_that_contains_itself_is_rejected() => Assert.Contains("itself", Error(new HoconSource("a { b = ${a} }")));

    [Fact]
    public void A_dotted_key_counts_as_nesting() =>
        Assert.Contains("nested deeper", Error(new HoconSource(string.Join('.', Enumerable.Repeat("a", 50_000)) + " = 1")));

    private static string Error(HoconSource source) => Assert.Throws<HoconException>(() => HoconDocument.Parse(source)).Message;
}
