using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>Damaged bytes of a segment file.</summary>
public readonly record struct Damage(string File, long Position, int Length);

public enum RepairEffectKind : byte
{
    None,

    /// <summary>Ask <see cref="RepairEffect.Node"/> for what belongs there.</summary>
    Ask,

    /// <summary>Nobody has it: say so, and look for other damage.</summary>
    GiveUp,
}

/// <summary>What is to be done about <paramref name="Damage"/>.</summary>
/// <param name="Attempt">Comes back with the answer.</param>
/// <param name="Reasons">Why nobody could help, for people.</param>
public readonly record struct RepairEffect(RepairEffectKind Kind, Damage Damage = default, NodeId Node = default, long Attempt = 0, string Reasons = "");

/// <summary>
/// Whom a replica asks for bytes that are damaged here: the other replicas one after the other, one damage at a time. What nobody has is tried again after a pause, since readers come
/// again and again. No I/O, no clock.
/// </summary>
/// <param name="pauseMs">Before what nobody has is asked for again.</param>
public sealed class RepairCore(long pauseMs)
{
    /// <summary>One batch is less; more is damaged together only when no index tells where batches begin.</summary>
    public const int MaxBytes = 8 << 20;

    private readonly Dictionary<(string File, long Position), MonotonicTime> givenUpUntil = [];
    private readonly Queue<NodeId> others = new();
    private readonly List<string> reasons = [];
    private Damage current;
    private NodeId asked;
    private long attempt;
    private MonotonicTime nextSearchAt;

    /// <summary>Whether an answer is awaited.</summary>
    public bool IsRepairing { get; private set; }

    /// <summary>Whether a segment may be read to find damage that a reader met.</summary>
    public bool MaySearch(MonotonicTime now)
    {
        if (now < nextSearchAt)
        {
            return false;
        }

        nextSearchAt = now + pauseMs;
        return true;
    }

    /// <summary>Takes up the first damage that was not given up just now.</summary>
    /// <param name="replicas">Whom to ask, best first.</param>
    public RepairEffect Begin(IEnumerable<Damage> damaged, IEnumerable<NodeId> replicas, MonotonicTime now)
    {
        IsRepairing = false;
        foreach (var damage in damaged)
        {
            if (givenUpUntil.GetValueOrDefault((damage.File, damage.Position)) <= now)
            {
                current = damage;
                reasons.Clear();
                others.Clear();
                foreach (var replica in damage.Length > MaxBytes ? [] : replicas)
                {
                    others.Enqueue(replica);
                }

                return AskNext(now);
            }
        }

        return default;
    }

    /// <summary>Whether this is the answer that is awaited.</summary>
    public bool IsAwaited(long attempt, NodeId from) => IsRepairing && this.attempt == attempt && asked == from;

    /// <summary>The node that was asked last cannot help.</summary>
    /// <param name="problem">As in "node 2: …".</param>
    public RepairEffect Refused(string problem, MonotonicTime now)
    {
        reasons.Add($"node {asked}: {problem}");
        return AskNext(now);
    }

    public RepairEffect TimedOut(long attempt, MonotonicTime now) =>
        IsRepairing && this.attempt == attempt ? Refused("it did not respond", now) : default;

    public void Repaired()
    {
        IsRepairing = false;
        givenUpUntil.Remove((current.File, current.Position));
    }

    /// <summary>After an error of this node's own.</summary>
    public void Stop() => IsRepairing = false;

    private RepairEffect AskNext(MonotonicTime now)
    {
        IsRepairing = others.TryDequeue(out asked);
        if (IsRepairing)
        {
            return new RepairEffect(RepairEffectKind.Ask, current, asked, ++attempt);
        }

        givenUpUntil[(current.File, current.Position)] = now + pauseMs;
        var why = current.Length > MaxBytes ? $"the damaged span exceeds {MaxBytes} bytes"
            : reasons.Count == 0 ? "no other replica is available"
            : string.Join("; ", reasons);
        return new RepairEffect(RepairEffectKind.GiveUp, current, Reasons: why);
    }
}
