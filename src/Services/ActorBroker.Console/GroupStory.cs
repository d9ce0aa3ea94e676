namespace ActorBroker.WebConsole;

/// <summary>What only the coordinator of a group knows of it.</summary>
/// <param name="Timeline">The last events, the newest first.</param>
/// <param name="Why">What keeps it from being stable, in sentences.</param>
public sealed record GroupStory(IReadOnlyList<GroupEvent> Timeline, IReadOnlyList<string> Why);

/// <summary>Something that happened to a group.</summary>
/// <param name="Members">Whose coming or going it was, a few of them.</param>
/// <param name="What">In words: <c>left</c>.</param>
/// <param name="Rebalance"><c>done</c>, <c>under way</c> or <c>interrupted</c> by another one; null when there was none.</param>
/// <param name="TookMs">How long the rebalance took, or has taken until now.</param>
public sealed record GroupEvent(long AtMs, IReadOnlyList<string> Members, string What, string? Rebalance, long? TookMs);
