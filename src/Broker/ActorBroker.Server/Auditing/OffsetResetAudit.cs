using ActorBroker.Model;

namespace ActorBroker.Server.Auditing;

/// <summary>Decides which of a connection's commits from outside a group are resets.</summary>
/// <remarks>
/// A consumer that assigns its own partitions sends the same request as a reset, every few seconds. It only moves forward,
/// usually names the leader epoch of its last record, and does not describe the group first as tools do.
/// </remarks>
internal sealed class OffsetResetAudit
{
    /// <summary>The number of forward commits for one group that are recorded while the client may be a tool or a consumer.</summary>
    public const int MaxAmbiguous = 5;

    private const int MaxGroups = 100;

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> ambiguous = [];

    /// <summary>Gets or sets whether the connection has described a group.</summary>
    public bool IsTool { get; set; }

    /// <summary>Returns the details of the audit entry; null if the commit changed nothing, or is a consumer's progress.</summary>
    /// <param name="moves">The committed partitions. <c>From</c> is negative if there was no offset.</param>
    /// <param name="hasEpoch">Whether the client has named a leader epoch.</param>
    public string? Describe(string group, IEnumerable<(TopicPartition Partition, long From, long To)> moves, bool hasEpoch)
    {
        var changed = moves.Where(static move => move.From != move.To).ToList();
        var isCertain = IsTool || changed.Exists(static move => move.To < move.From);
        if (changed is [] || (hasEpoch && !isCertain))
        {
            return null;
        }

        var count = isCertain ? 0 : CountAmbiguous(group);
        if (count > MaxAmbiguous)
        {
            return null;
        }

        var known = changed.FindAll(static move => move.From >= 0);
        var forward = known.Sum(static move => (decimal)Math.Max(0, move.To - move.From));
        var back = known.Sum(static move => (decimal)Math.Max(0, move.From - Math.Max(0, move.To)));
        return "offsets set" + (forward > 0 ? $", {forward} forward" : "") + (back > 0 ? $", {back} back" : "")
            + (count == MaxAmbiguous ? " (later forward commits of this connection are not recorded)" : "")
            + ": " + string.Join(", ", changed.Select(static move =>
                $"{move.Partition} {(move.From < 0 ? "" : $"from {move.From} ")}to {move.To}"));
    }

    private int CountAmbiguous(string group)
    {
        lock (gate)
        {
            if (ambiguous.Count >= MaxGroups && !ambiguous.ContainsKey(group))
            {
                ambiguous.Clear();
            }

            return ambiguous[group] = Math.Min(ambiguous.GetValueOrDefault(group), MaxAmbiguous) + 1;
        }
    }
}
