namespace ActorBroker.Model.Configs;

/// <summary>Validation that the node settings and the group settings of streams groups share.</summary>
internal static class StreamsConfigRules
{
    /// <summary>Returns why a list of rack tags is invalid, or null if it is valid.</summary>
    public static string? ValidateRackTags(IReadOnlyList<string> tags) =>
        tags.Any(string.IsNullOrWhiteSpace) || tags.Distinct().Count() < tags.Count ? "tags must not be empty or repeated" : null;
}
