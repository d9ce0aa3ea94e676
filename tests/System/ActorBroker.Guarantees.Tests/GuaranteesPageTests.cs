using ActorBroker.Guarantees.Controls;
using ActorBroker.Guarantees.Ports;

namespace ActorBroker.Guarantees.Tests;

public sealed class GuaranteesPageTests
{
    private const string Marker = "<!-- The rest is generated from the lists in tests/Faults/InProcess and tests/Guarantees. -->";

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
        "",
        "## Ports and controls",
        "",
        "Each control is tested against each protocol, in each of its forms.",
        "",
        "| protocol | forms | listeners |",
        "|---|---|---|",
        .. from port in Port.All
           group port by port.Kind.Title into kind
           select $"| {kind.Key} | {Join(kind.Select(port => port.Form))} | {Join(kind.Select(port => $"`{port.Setting}`"))} |",
        "",
        "| control | result |",
        "|---|---|",
        .. Control.All.Select(control => $"| {TitleOf(control)} | {control.Outcome} |"),
        "",
        "| controls | do not apply to | reason |",
        "|---|---|---|",
        .. from control in Control.All
           from ports in Port.All.Except(control.Ports).GroupBy(control.Exemption)
           let names = ports.SequenceEqual(Port.All.Where(port => !port.IsTls)) ? "A form without TLS" : Join(ports.Select(TitleOf))
           group TitleOf(control) by (names, Reason: ports.Key) into cells
           select $"| {Join(cells)} | {cells.Key.names} | {cells.Key.Reason} |",
    ];

    private static string TitleOf(Control control) => control.Name.Contains(' ') ? control.Name : $"`{control.Name}`";

    private static string TitleOf(Port port) => port.Kind.Title;

    private static string Join(IEnumerable<string> names) => string.Join(", ", names.Distinct());
}
