namespace ActorBroker.Server;

/// <summary>What the caller of a report may see.</summary>
/// <param name="Group">Returns whether the caller may describe a group.</param>
/// <param name="Topic">Returns whether it may describe a topic.</param>
/// <param name="Records">Returns whether it may read a topic.</param>
internal sealed record Visibility(Func<string, bool> Group, Func<string, bool> Topic, Func<string, bool> Records);
