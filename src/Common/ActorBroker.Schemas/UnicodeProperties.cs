namespace ActorBroker.Schemas;

/// <summary>The properties that an ECMA-262 pattern names in <c>\p{…}</c>. The first lookup reads UnicodeProperties.txt.</summary>
internal static class UnicodeProperties
{
    private static readonly Lazy<Dictionary<string, Lazy<CodePointSet>>> Table = new(Load);

    /// <summary>Returns null if ECMA-262 has no such property.</summary>
    public static CodePointSet? Find(string name) => (name.Split('=') switch
    {
        ["General_Category", var category] => Table.Value.GetValueOrDefault($"gc={category}"),
        ["Script", var script] => Table.Value.GetValueOrDefault($"sc={script}"),
        ["Script_Extensions", var script] => Table.Value.GetValueOrDefault($"scx={script}"),
        _ => Table.Value.GetValueOrDefault(name) ?? Table.Value.GetValueOrDefault($"gc={name}"),
    })?.Value;

    private static Dictionary<string, Lazy<CodePointSet>> Load()
    {
        Dictionary<string, Lazy<CodePointSet>> table = [];
        using var reader = new StreamReader(typeof(UnicodeProperties).Assembly.GetManifestResourceStream("UnicodeProperties.txt")!);
        while (reader.ReadLine() is { } line)
        {
            if (!line.StartsWith('#') && line.Split(';') is [var names, var runs])
            {
                var members = new Lazy<CodePointSet>(() => new(RangesOf(runs)));
                Array.ForEach(names.Split(' '), name => table.Add(name, members));
            }
        }

        return table;
    }

    private static IEnumerable<(int First, int Last)> RangesOf(string runs)
    {
        var next = 0;
        foreach (var pair in runs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Chunk(2))
        {
            var first = next + Convert.ToInt32(pair[0], 16);
            next = first + Convert.ToInt32(pair[1], 16);
            yield return (first, next - 1);
        }
    }
}
