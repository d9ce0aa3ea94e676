namespace ActorBroker.Model;

/// <summary>The name of a deleted topic that can still return. See docs/formats/deleted-topics.md.</summary>
internal static class HiddenTopicName
{
    private const string Prefix = "__deleted_";
    private const int Length = 42;

    public static string Of(TopicId topic) => $"{Prefix}{topic.Value:N}";

    /// <summary>Returns whether a name has the reserved form. It is cheap enough for every request.</summary>
    public static bool Matches(string? name) => name is { Length: Length } && Parse(name) is not null;

    /// <summary>Returns the id in a hidden name; null for any other name.</summary>
    public static TopicId? Parse(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && Guid.TryParseExact(name.AsSpan(Prefix.Length), "N", out var id)
            ? new TopicId(id)
            : null;
}
