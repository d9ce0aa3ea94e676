namespace ActorBroker.Model.Configs;

/// <summary>
/// A read-only broker entry of DescribeConfigs that lists cut links, because Kafka's protocol has no request for them.
/// It is returned only when requested by name. The value <c>2:1</c> means that node 2 waits until it reaches node 1.
/// </summary>
internal static class CutLinksEntry
{
    public const string Name = "actorbroker.cut.links";

    public static string Format(IEnumerable<(NodeId Waiting, NodeId Member)> links) =>
        string.Join(',', links.Select(static link => $"{link.Waiting}:{link.Member}"));

    public static IEnumerable<(NodeId Waiting, NodeId Member)> Parse(string? value)
    {
        foreach (var link in value?.Split(',') ?? [])
        {
            if (link.Split(':') is [var first, var second] && int.TryParse(first, out var waiting) && int.TryParse(second, out var member))
            {
                yield return (new NodeId(waiting), new NodeId(member));
            }
        }
    }
}
