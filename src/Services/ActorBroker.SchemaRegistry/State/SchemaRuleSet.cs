namespace ActorBroker.SchemaRegistry.State;

/// <summary>The rules of a data contract. The registry stores them, and clients run them.</summary>
internal sealed record SchemaRuleSet(
    SchemaRule[]? MigrationRules = null, SchemaRule[]? DomainRules = null, SchemaRule[]? EncodingRules = null, string? EnableAt = null)
{
    /// <summary>Merges layers by rule name. Later layers take precedence.</summary>
    public static SchemaRuleSet? Merge(params SchemaRuleSet?[] layers) => Array.TrueForAll(layers, static layer => layer is null)
        ? null
        : new(
            LastOfEachName(layers.SelectMany(static layer => layer?.MigrationRules ?? [])),
            LastOfEachName(layers.SelectMany(static layer => layer?.DomainRules ?? [])),
            LastOfEachName(layers.SelectMany(static layer => layer?.EncodingRules ?? [])),
            layers.Select(static layer => layer?.EnableAt).LastOrDefault(static place => place is not null));

    public SchemaRule[] AllRules() => [.. MigrationRules ?? [], .. DomainRules ?? [], .. EncodingRules ?? []];

    /// <summary>Returns why the rule set is invalid, or null.</summary>
    public string? FindProblem()
    {
        var names = new HashSet<string>();
        foreach (var (index, rule) in AllRules().Index())
        {
            var modes = index < MigrationRules?.Length ? SchemaRule.Modes[..3] : SchemaRule.Modes[3..];
            var problem = rule switch
            {
                null or { Name: null or "" } => "every rule needs a name",
                _ when !names.Add(rule.Name) => $"two rules are named '{rule.Name}'",
                _ when !SchemaRule.Kinds.Contains(rule.Normalize().Kind) => $"the kind of '{rule.Name}' must be TRANSFORM or CONDITION",
                _ when !modes.Contains(rule.Normalize().Mode) => $"the mode of '{rule.Name}' must be one of {string.Join(", ", modes)}",
                _ => null,
            };
            if (problem is not null)
            {
                return problem;
            }
        }

        return null;
    }

    private static SchemaRule[]? LastOfEachName(IEnumerable<SchemaRule?> rules) =>
        rules.OfType<SchemaRule>().Reverse().DistinctBy(static rule => rule.Name).Reverse()
            .Select(static rule => rule.Normalize()).ToArray() is [_, ..] merged ? merged : null;
}

internal sealed record SchemaRule(
    string? Name = null, string? Doc = null, string? Kind = null, string? Mode = null, string? Type = null, string[]? Tags = null,
    IReadOnlyDictionary<string, string>? Params = null, string? Expr = null, string? OnSuccess = null, string? OnFailure = null,
    bool? Disabled = null)
{
    // The positions in these lists are part of a schema's GUID.
    public static readonly string[] Kinds = ["TRANSFORM", "CONDITION"];
    public static readonly string[] Modes = ["UPGRADE", "DOWNGRADE", "UPDOWN", "WRITE", "READ", "WRITEREAD"];

    public SchemaRule Normalize() => this with
    {
        Kind = Kind?.ToUpperInvariant() ?? "TRANSFORM",
        Mode = Mode?.ToUpperInvariant() ?? "WRITEREAD",
        Tags = SchemaMetadata.SortedNames(Tags),
        Params = SchemaMetadata.SortedMap(Params),
        Disabled = Disabled ?? false,
    };
}
