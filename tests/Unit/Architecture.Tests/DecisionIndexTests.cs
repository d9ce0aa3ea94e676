namespace Architecture.Tests;

public sealed class DecisionIndexTests
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "docs", "decisions");

    [Fact]
    public void The_index_lists_every_decision()
    {
        var index = File.ReadAllText(Path.Combine(Folder, "README.md"));

        var unlisted = Directory.GetFiles(Folder, "0*.md").Select(static path => Path.GetFileName(path))
            .Where(name => !index.Contains($"]({name}) | ", StringComparison.Ordinal));

        Assert.Empty(unlisted);
    }
}
