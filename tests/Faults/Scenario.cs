using System.Globalization;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>A row of tests/Faults/scenarios.</summary>
/// <param name="Events">With each repetition listed.</param>
internal sealed record Scenario(string Name, string Site, IReadOnlyList<string> Workloads, IReadOnlyList<string> Events)
{
    public static IEnumerable<Scenario> All =>
        from line in File.ReadLines(Path.Combine(Checkout.Root, "tests/Faults/scenarios"))
        where line is not ("" or ['#', ..])
        let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        select new Scenario(words[0], words[1], words[2].Split(','), [.. words[3..].SelectMany(Expand)]);

    /// <exception cref="ArgumentException">There is no such row.</exception>
    public static Scenario Find(string name) =>
        All.FirstOrDefault(row => row.Name == name) ?? throw new ArgumentException($"tests/Faults/scenarios has no row '{name}'.");

    public static IEnumerable<string> Expand(string word) =>
        word.Split('*') is [var name, var count] ? Enumerable.Repeat(name, int.Parse(count, CultureInfo.InvariantCulture)) : [word];
}
