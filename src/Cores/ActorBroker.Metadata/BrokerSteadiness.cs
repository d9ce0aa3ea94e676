using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>When a broker that comes and goes is not given leaders back (<c>cluster.flapping</c>).</summary>
/// <param name="Limit">Breaks in a row from which on a broker counts as unsteady; 0: never.</param>
/// <param name="WindowMs">Breaks further apart than this are not in a row, milliseconds.</param>
/// <param name="PauseMs">How long a broker that has just become unsteady must stay; twice as long after each further break, milliseconds.</param>
/// <param name="MaxPauseMs">The longest such time, milliseconds.</param>
public sealed record FlappingRule(int Limit, long WindowMs, long PauseMs, long MaxPauseMs)
{
    public static FlappingRule Default { get; } = new(3, 10 * 60_000, 60_000, 30 * 60_000);
}

/// <summary>
/// What a controller remembers of brokers that were lost, as an immutable value: a connection that works now and then (in one direction, say) lets a broker come and go, and each time
/// it would get its leaders back only to lose them. Like the sessions it is not part of the image: a new controller begins with none. Orderly stops do not count.
/// </summary>
public sealed class BrokerSteadiness
{
    private readonly FlappingRule rule;
    private readonly ImmutableDictionary<NodeId, Past> brokers;

    public BrokerSteadiness(FlappingRule rule)
        : this(rule, ImmutableDictionary<NodeId, Past>.Empty)
    {
    }

    private BrokerSteadiness(FlappingRule rule, ImmutableDictionary<NodeId, Past> brokers) => (this.rule, this.brokers) = (rule, brokers);

    /// <param name="Breaks">In a row.</param>
    /// <param name="BackSince">Since when the broker is unfenced again; null while it is not.</param>
    private sealed record Past(int Breaks, MonotonicTime LastBreakAt, MonotonicTime? BackSince)
    {
        /// <summary>Gets the metadata version that has the fencing, while the broker still has the registration that was fenced.</summary>
        public long? FencedAtVersion { get; init; }
    }

    /// <summary>An unfenced broker was lost.</summary>
    public BrokerSteadiness NoteBreak(NodeId id, MonotonicTime now)
    {
        var isInRow = brokers.TryGetValue(id, out var past) && (now - past.LastBreakAt <= rule.WindowMs || !IsSteady(id, now));
        return With(id, new Past(isInRow ? past!.Breaks + 1 : 1, now, BackSince: null));
    }

    /// <summary>The broker is unfenced.</summary>
    public BrokerSteadiness NoteBack(NodeId id, MonotonicTime now) => brokers.GetValueOrDefault(id) is { } past ? With(id, past with { BackSince = now }) : this;

    /// <summary>The broker will not come back.</summary>
    public BrokerSteadiness Forget(NodeId id) => new(rule, brokers.Remove(id));

    /// <summary>Whether the broker may be preferred: it was not lost too often, or has stayed long enough since.</summary>
    public bool IsSteady(NodeId id, MonotonicTime now) =>
        PauseMs(id) is not { } pause || (brokers[id].BackSince is { } back && now - back >= pause);

    /// <summary>How long the broker has to stay before it is preferred again, milliseconds; null when it was not lost too often.</summary>
    public long? PauseMs(NodeId id)
    {
        if (rule.Limit <= 0 || brokers.GetValueOrDefault(id) is not { } past || past.Breaks < rule.Limit)
        {
            return null;
        }

        return new Backoff(rule.PauseMs, rule.MaxPauseMs).DelayMs(past.Breaks - rule.Limit + 1);
    }

    /// <summary>Times in a row that the broker was lost, 0 for one that never was.</summary>
    public int Breaks(NodeId id) => brokers.GetValueOrDefault(id)?.Breaks ?? 0;

    /// <summary>Notes that membership has had a broker fenced, or with null that the broker has registered again.</summary>
    internal BrokerSteadiness NoteFencing(NodeId id, long? version) =>
        brokers.GetValueOrDefault(id) is { } past ? With(id, past with { FencedAtVersion = version }) : this;

    /// <summary>Returns whether a broker knows of its fencing. One that sends heartbeats but hears nothing would come and go.</summary>
    internal bool KnowsOfFencing(NodeId id, long version) => !(version < brokers.GetValueOrDefault(id)?.FencedAtVersion);

    /// <summary>Returns when a broker was unfenced after a silence that its process has outlasted; otherwise null.</summary>
    internal MonotonicTime? ResumedAt(NodeId id) =>
        brokers.GetValueOrDefault(id) is { FencedAtVersion: not null } past ? past.BackSince : null;

    private BrokerSteadiness With(NodeId id, Past past) => new(rule, brokers.SetItem(id, past));
}
