using ActorBroker.Model.Figures;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>What happens in the cluster now, by what its nodes measure: nobody has to read offsets for it. Endpoints take it from <see cref="ClusterViews"/>.</summary>
/// <param name="AtMs">When it was asked for, since 1970.</param>
/// <param name="Topics">By name; a topic that nobody leads is missing.</param>
/// <param name="Groups">By name; groups without committed offsets are missing.</param>
public sealed record Traffic(long AtMs, IReadOnlyDictionary<string, TopicFigures> Topics, IReadOnlyDictionary<string, GroupFigures> Groups)
{
    private readonly Lazy<Dictionary<string, (string Group, long Lag)>> worst = new(() => Groups.Values
        .SelectMany(static group => group.Topics.Select(topic => (Topic: topic.Key, group.Group, Lag: topic.Value)))
        .GroupBy(static one => one.Topic).ToDictionary(static topic => topic.Key, static topic => topic.MaxBy(static one => one.Lag) is var most ? (most.Group, most.Lag) : default));

    /// <summary>The group that is furthest behind in a topic; null when no group reads it.</summary>
    public (string Group, long Lag)? WorstLagOf(string topic) => worst.Value.TryGetValue(topic, out var found) ? found : null;
}

/// <summary>Asks all nodes for their traffic, once for all who want to know at the same time.</summary>
internal sealed class ClusterFigures(IConsoleNode node, TimeProvider time)
{
    private static readonly NodeQuestion Question = new() { Traffic = true };

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan Oldest = TimeSpan.FromMinutes(1);

    private readonly Shared<Traffic> traffic =
        new(time, TimeSpan.FromSeconds(1.5), static traffic => TimeSpan.FromMilliseconds(0.5 * traffic.Topics.Count));

    /// <summary>Two seconds old, and five more where there are 10,000 topics. It has all topics and groups: whoever shows it has to leave out what the user may not see.</summary>
    public Task<Traffic> TrafficAsync() => traffic.GetAsync(AskAsync);

    /// <summary>As <see cref="TrafficAsync"/>, for who would rather have older figures than wait.</summary>
    /// <returns>Null when nobody has asked lately, and the nodes do not answer at once.</returns>
    public Task<Traffic?> TrafficSoonAsync() => traffic.GetSoonAsync(AskAsync, Patience, Oldest);

    // Not on the thread of who asks: this node counts before the others are asked.
    private Task<Traffic> AskAsync() => Task.Run(async () =>
    {
        var answers = await node.AskNodesAsync(Question).ConfigureAwait(false);
        return new Traffic(
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            answers.SelectMany(static answer => answer.Topics ?? []).GroupBy(static topic => topic.Topic).ToDictionary(static topic => topic.Key, static topic => topic.Aggregate(Add)),
            // While a group changes its coordinator, two nodes may know it.
            answers.SelectMany(static answer => answer.Groups ?? []).GroupBy(static group => group.Group).ToDictionary(static group => group.Key, static group => group.First()));
    });

    private static TopicFigures Add(TopicFigures one, TopicFigures other) =>
        new(one.Topic, one.BytesIn + other.BytesIn, one.BytesOut + other.BytesOut, one.RecordsIn + other.RecordsIn, one.SizeBytes + other.SizeBytes);
}
