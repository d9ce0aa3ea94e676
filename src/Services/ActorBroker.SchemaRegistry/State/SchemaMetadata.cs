using System.Globalization;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>A schema's tags and properties. The collections are never modified.</summary>
internal sealed record SchemaMetadata(
    IReadOnlyDictionary<string, string[]>? Tags = null,
    IReadOnlyDictionary<string, string>? Properties = null,
    string[]? Sensitive = null)
{
    public const string VersionProperty = "confluent:version";

    /// <summary>Merges layers, of which later ones take precedence. The result is sorted, and has no empty collections.</summary>
    public static SchemaMetadata? Merge(params SchemaMetadata?[] layers) => Array.TrueForAll(layers, static layer => layer is null)
        ? null
        : new(
            SortedMap(layers.SelectMany(static layer => layer?.Tags?.AsEnumerable() ?? [])
                .Select(static tags => KeyValuePair.Create(tags.Key, SortedNames(tags.Value) ?? []))),
            SortedMap(layers.SelectMany(static layer => layer?.Properties?.AsEnumerable() ?? [])),
            SortedNames(layers.SelectMany(static layer => layer?.Sensitive ?? [])));

    public static SchemaMetadata OfVersion(int version) =>
        new(Properties: new Dictionary<string, string> { [VersionProperty] = version.ToString(CultureInfo.InvariantCulture) });

    public static string[]? SortedNames(IEnumerable<string?>? names) =>
        names?.OfType<string>().Distinct().Order(StringComparer.Ordinal).ToArray() is [_, ..] sorted ? sorted : null;

    public static IReadOnlyDictionary<string, T>? SortedMap<T>(IEnumerable<KeyValuePair<string, T>>? entries)
    {
        var sorted = new SortedDictionary<string, T>(StringComparer.Ordinal);
        foreach (var (key, value) in entries?.Where(static entry => entry.Value is not null) ?? [])
        {
            sorted[key] = value;
        }

        return sorted.Count > 0 ? sorted : null;
    }

    public string? Find(string property) => Properties?.GetValueOrDefault(property);

    /// <returns>Null if nothing else remains.</returns>
    public SchemaMetadata? WithoutVersion()
    {
        var rest = this with { Properties = SortedMap(Properties?.Where(static property => property.Key != VersionProperty)) };
        return rest is (null, null, null) ? null : rest;
    }
}
