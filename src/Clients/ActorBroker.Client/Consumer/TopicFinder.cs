using System.Text.RegularExpressions;
using ActorBroker.Coordination.Subscriptions;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Resolves the subscription of a classic group's member, whose coordinator does not evaluate patterns.</summary>
internal sealed class TopicFinder(ClusterClient cluster, TopicSubscription subscription)
{
    private const int MaxAgeMs = 30_000;

    private readonly Regex? pattern = subscription.Pattern is { } text ? Compile(text) : null;
    private long dueAt = long.MinValue;

    /// <summary>Gets the named topics, and those that matched at the last update.</summary>
    public IReadOnlyList<string> Topics { get; private set; } = subscription.Topics;

    /// <summary>Lists the cluster's topics if that is due, and returns whether <see cref="Topics"/> has changed.</summary>
    public async Task<bool> UpdateAsync(CancellationToken cancellation)
    {
        if (pattern is null || Environment.TickCount64 < dueAt)
        {
            return false;
        }

        var connection = await cluster.ConnectAnyAsync(cancellation).ConfigureAwait(false);
        var response = await connection.SendAsync<MetadataResponse>(new MetadataRequest { Topics = null }, cancellation)
            .ConfigureAwait(false);
        dueAt = Environment.TickCount64 + Math.Min((uint)cluster.Options.MetadataMaxAgeMs, MaxAgeMs);
        var earlier = Topics;
        Topics =
        [
            .. response.Topics.Where(topic => topic is { IsInternal: false, Name: { } name } && pattern.IsMatch(name))
                .Select(static topic => topic.Name!).Union(subscription.Topics).Order(StringComparer.Ordinal),
        ];
        return !Topics.SequenceEqual(earlier);
    }

    private static Regex Compile(string re2)
    {
        try
        {
            return new Regex(PatternTranslator.Translate(re2), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception error) when (error is PatternException or NotSupportedException)
        {
            throw new ArgumentException($"The topic pattern '{re2}' is not valid RE2 syntax: {error.Message}", error);
        }
    }
}
