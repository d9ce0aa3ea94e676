using System.Globalization;

namespace ActorBroker.Model.Configs;

/// <summary>
/// A read-only broker entry of DescribeConfigs with the known health of brokers. It is returned only when requested by name. Each item
/// has the form <c>broker:syncLatencyMs:disk:isDemoted:clockOffsetMs:clock</c>, for example <c>2:400:Slow:True:-3:Confirmed</c>.
/// A broker that is demoted for a stalled link has the broker at the other end as a further field.
/// </summary>
internal static class NodeHealthEntry
{
    public const string Name = "actorbroker.node.health";

    public static string Format(IEnumerable<BrokerCondition> brokers) => string.Join(',', brokers.Select(static one => string.Create(
        CultureInfo.InvariantCulture, $"{one.Node}:{one.SyncLatencyMs}:{one.Disk}:{one.IsDemoted}:{one.ClockOffsetMs}:{one.Clock}")
        + (one.StalledWith is { } peer ? $":{peer}" : "")));

    /// <summary>Ignores further fields and unreadable items, which a later release may add.</summary>
    public static IEnumerable<BrokerCondition> Parse(string? value)
    {
        foreach (var item in value?.Split(',') ?? [])
        {
            if (item.Split(':') is { Length: >= 6 } fields
                && int.TryParse(fields[0], CultureInfo.InvariantCulture, out var node)
                && int.TryParse(fields[1], CultureInfo.InvariantCulture, out var latencyMs)
                && Enum.TryParse<DiskCondition>(fields[2], out var disk)
                && bool.TryParse(fields[3], out var isDemoted)
                && long.TryParse(fields[4], CultureInfo.InvariantCulture, out var offsetMs)
                && Enum.TryParse<ClockCondition>(fields[5], out var clock))
            {
                yield return new BrokerCondition(new NodeId(node), latencyMs, disk, isDemoted, offsetMs, clock)
                {
                    StalledWith = int.TryParse(fields.ElementAtOrDefault(6), CultureInfo.InvariantCulture, out var peer) ? new(peer) : null,
                };
            }
        }
    }
}
