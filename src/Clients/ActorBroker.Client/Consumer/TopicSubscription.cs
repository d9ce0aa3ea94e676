namespace ActorBroker.Client;

/// <summary>What a member reads.</summary>
/// <param name="Topics">By name.</param>
/// <param name="Pattern">A regular expression that names match as a whole, in the syntax of RE2; null for none.</param>
internal sealed record TopicSubscription(IReadOnlyList<string> Topics, string? Pattern = null)
{
    /// <summary>Returns the subscription of a list in which, as in librdkafka, a leading ^ marks a pattern for a name's start.</summary>
    public static TopicSubscription Of(IEnumerable<string> topics)
    {
        var isPattern = topics.Distinct().ToLookup(static topic => topic.StartsWith('^'));
        var patterns = string.Join('|', isPattern[true].Select(static pattern => $"(?:{pattern}).*"));
        return new([.. isPattern[false]], patterns == "" ? null : patterns);
    }
}
