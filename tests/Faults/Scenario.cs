using System.Globalization;

namespace ActorBroker.FaultHarness;

/// <summary>A row of tests/Faults/scenarios.</summary>
/// <param name="Events">With each repetition listed.</param>
internal sealed record Scenario(string Name, string Site, IReadOnlyList<string> Workloads, IReadOnlyList<string> Events)
{
    /// <exception cref="ArgumentException">There is no such row.</exception>
    public static Scenario Find(string name) => Directory.GetFiles("tests/Faults", "scenarios*").SelectMany(File.ReadLines)
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .FirstOrDefault(words => words is [var first, _, _, _, ..] && first == name) is { } row
        ? new(name, row[1], row[2].Split(','), [.. row[3..].SelectMany(Expand)])
        : throw new ArgumentException($"tests/Faults/scenarios has no row '{name}'.");

    private static IEnumerable<string> Expand(string word) =>
        word.Split('*') is [var name, var count] ? Enumerable.Repeat(name, int.Parse(count, CultureInfo.InvariantCulture)) : [word];
}
