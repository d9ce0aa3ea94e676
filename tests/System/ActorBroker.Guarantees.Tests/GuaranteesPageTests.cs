namespace ActorBroker.Guarantees.Tests;

public sealed class GuaranteesPageTests
{
    private const string Marker = "<!-- The rest is generated from tests/Guarantees/Matrix.cs. -->";

    [Fact]
    public void The_page_lists_the_matrix()
    {
        var path = Path.Combine(Checkout.Root, "docs/concepts/guarantees.md");
        var expected = $"{File.ReadAllText(path).Split(Marker)[0]}{Marker}\n\n{string.Join('\n', Describe())}\n".ReplaceLineEndings();
        if (Environment.GetEnvironmentVariable("ACTORBROKER_WRITE_DOCS") is not null)
        {
            File.WriteAllText(path, expected);
        }

        Assert.Equal(expected, File.ReadAllText(path).ReplaceLineEndings());
    }

    private static List<string> Describe() =>
    [
        "| kind | parts |",
        "|---|---|",
        .. from flow in Matrix.CreateFlows()
           group flow.Title by flow.Roles into kind
           select $"| {$"{kind.Key}".ToLowerInvariant()} | {string.Join(", ", kind)} |",
        "",
        "| event | result |",
        "|---|---|",
        .. Matrix.Events.Select(happening => $"| {happening.Name} | {happening.Outcome} |"),
        "",
        "| exception | events | reason |",
        "|---|---|---|",
        .. from flow in Matrix.CreateFlows()
           from happening in Matrix.Events
           let reason = happening.Exemption(flow)
           where reason is not null
           group happening.Name by (flow.Title, reason) into cells
           select $"| {cells.Key.Title} | {string.Join(", ", cells)} | {cells.Key.reason} |",
    ];
}
