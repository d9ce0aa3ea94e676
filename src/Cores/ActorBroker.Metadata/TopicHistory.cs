using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <param name="UntilMs">When the topic with this name was deleted, in milliseconds since 1970.</param>
internal readonly record struct FormerName(string Name, long UntilMs);

/// <summary>The names under which a topic was deleted. Logs, offsets and transactions may still refer to it by them.</summary>
/// <param name="Names">Distinct, with the latest last.</param>
/// <param name="ExpiresAtMs">When the deleted topic is destroyed, in milliseconds since 1970; null once it has returned.</param>
internal sealed record TopicHistory(ImmutableArray<FormerName> Names, long? ExpiresAtMs)
{
    private const int MaxNames = 16;

    public FormerName Last => Names[^1];

    /// <summary>Returns the history after a further deletion.</summary>
    public static TopicHistory After(TopicHistory? earlier, FormerName deleted, long expiresAtMs) =>
        new([.. (earlier?.Names ?? []).Where(one => one.Name != deleted.Name).TakeLast(MaxNames - 1), deleted], expiresAtMs);

    public bool Equals(TopicHistory? other) => other is not null && ExpiresAtMs == other.ExpiresAtMs && Names.SequenceEqual(other.Names);

    public override int GetHashCode() => HashCode.Combine(Names.Length, ExpiresAtMs);
}
