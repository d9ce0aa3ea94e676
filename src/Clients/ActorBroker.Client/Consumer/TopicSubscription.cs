namespace ActorBroker.Client;

/// <summary>What a member reads.</summary>
/// <param name="Topics">By name.</param>
/// <param name="Pattern">A regular expression that names match as a whole, in the syntax of RE2; null for none.</param>
internal sealed record TopicSubscription(IReadOnlyList<string> Topics, string? Pattern = null);
