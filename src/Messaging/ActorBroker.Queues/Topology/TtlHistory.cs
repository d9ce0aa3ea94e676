namespace ActorBroker.Queues.Topology;

/// <summary>The message TTL that a queue had until a policy changed it.</summary>
/// <param name="UntilMs">The time of the change, in milliseconds since 1970.</param>
/// <param name="TtlMs">Null for none.</param>
internal sealed record EarlierTtl(long UntilMs, long? TtlMs = null);

/// <summary>Lets a message keep the TTL under which it arrived, without changing its record.</summary>
internal static class TtlHistory
{
    public const int MaxCount = 16;

    /// <summary>Returns the definitions of the queues whose TTL differs between two states, with the earlier one added.</summary>
    public static IEnumerable<QueueDefinition> Record(TopologyState before, TopologyState after, string virtualHost, long nowMs) =>
        from queue in after.Queues.Values
        where queue.Name.VirtualHost == virtualHost
        let ttlMs = before.SettingsOf(queue).MessageTtlMs
        where ttlMs != after.SettingsOf(queue).MessageTtlMs
        select queue with { EarlierTtls = Append(queue.EarlierTtls ?? [], new(nowMs, ttlMs)) };

    /// <summary>At the limit, the two oldest periods get the longer of their TTLs, so that no message expires early.</summary>
    public static EarlierTtl[] Append(EarlierTtl[] history, EarlierTtl last) =>
        history is [var first, var second, .. var rest] && history.Length >= MaxCount
            ? [first.TtlMs is null || first.TtlMs > second.TtlMs ? second with { TtlMs = first.TtlMs } : second, .. rest, last]
            : [.. history, last];
}
