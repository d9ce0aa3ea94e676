namespace ActorBroker.SchemaRegistry.State;

/// <summary>The config of a subject or a context. A null field is inherited.</summary>
/// <param name="Compatibility">The name of <paramref name="CompatibilityLevel"/> in a PUT request and its response.</param>
internal sealed record SubjectConfig(
    string? Alias = null, bool? Normalize = null, bool? ValidateFields = null, bool? ValidateNewSchemas = null,
    string? Compatibility = null, string? CompatibilityLevel = null, string? CompatibilityPolicy = null, string? CompatibilityGroup = null,
    SchemaMetadata? DefaultMetadata = null, SchemaMetadata? OverrideMetadata = null,
    SchemaRuleSet? DefaultRuleSet = null, SchemaRuleSet? OverrideRuleSet = null)
{
    public static readonly string[] Levels =
        ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    public static readonly SubjectConfig Default = new(CompatibilityLevel: "BACKWARD");

    /// <summary>Fills the null fields from another config.</summary>
    public SubjectConfig Over(SubjectConfig? other) => new(
        Alias ?? other?.Alias, Normalize ?? other?.Normalize, ValidateFields ?? other?.ValidateFields,
        ValidateNewSchemas ?? other?.ValidateNewSchemas, null, CompatibilityLevel ?? other?.CompatibilityLevel,
        CompatibilityPolicy ?? other?.CompatibilityPolicy, CompatibilityGroup ?? other?.CompatibilityGroup,
        DefaultMetadata ?? other?.DefaultMetadata, OverrideMetadata ?? other?.OverrideMetadata,
        DefaultRuleSet ?? other?.DefaultRuleSet, OverrideRuleSet ?? other?.OverrideRuleSet);

    /// <summary>Removes a field by its JSON name, so that it is inherited again.</summary>
    public SubjectConfig Without(string name) => name switch
    {
        "alias" => this with { Alias = null },
        "normalize" => this with { Normalize = null },
        "validateFields" => this with { ValidateFields = null },
        "validateNewSchemas" => this with { ValidateNewSchemas = null },
        "compatibility" or "compatibilityLevel" => this with { CompatibilityLevel = null },
        "compatibilityPolicy" => this with { CompatibilityPolicy = null },
        "compatibilityGroup" => this with { CompatibilityGroup = null },
        "defaultMetadata" => this with { DefaultMetadata = null },
        "overrideMetadata" => this with { OverrideMetadata = null },
        "defaultRuleSet" => this with { DefaultRuleSet = null },
        "overrideRuleSet" => this with { OverrideRuleSet = null },
        _ => this,
    };
}

internal sealed record SubjectMode(string? Mode = null)
{
    public const string ReadWrite = "READWRITE";
    public const string ReadOnly = "READONLY";
    public const string ReadOnlyOverride = "READONLY_OVERRIDE";
    public const string Import = "IMPORT";

    public static readonly string[] Names = [ReadWrite, ReadOnly, ReadOnlyOverride, Import];
}
