namespace ActorBroker.Cli.Declarations;

/// <summary>A YAML node. Scalars stay text, so <c>no</c>, <c>1e3</c> and <c>007</c> mean exactly what they spell.</summary>
internal sealed record YamlValue(int Line)
{
    /// <summary>Gets a scalar's text; null for a list, a map and YAML's null.</summary>
    public string? Text { get; init; }

    public List<YamlValue>? Items { get; init; }

    public Dictionary<string, YamlValue>? Fields { get; init; }

    public bool IsNull => Text is null && Items is null && Fields is null;
}
