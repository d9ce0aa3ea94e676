using ActorBroker.Model;

namespace ActorBroker.Coordination;

/// <summary>Gathers what one step decides, and knows the writes that are on their way to the log.</summary>
public sealed class CoordinatorEffects<TRecord, TReply>
{
    private readonly List<PendingWrite> inFlight = [];
    private List<CoordinatorEffect<TRecord, TReply>> effects = [];
    private long lastWriteId;
    private long wakeAtMs = long.MaxValue;

    public bool HasWritesInFlight => inFlight.Count > 0;

    /// <summary>Records that are neither committed nor failed, in the order of the log.</summary>
    public IEnumerable<TRecord> InFlight => inFlight.SelectMany(write => write.Records);

    /// <summary>Those of them that are part of a transaction.</summary>
    public IEnumerable<TRecord> InFlightUndecided => inFlight.Where(write => write.Transaction is not null).SelectMany(write => write.Records);

    /// <summary>Answers at once.</summary>
    public void Reply(RequestToken token, TReply reply) => effects.Add(new CoordinatorEffect<TRecord, TReply>.Reply(token, reply));

    /// <summary>Records to write, and the reply when they are committed.</summary>
    public void Write(IReadOnlyList<TRecord> records, RequestToken token, TReply reply) => Write(records, [new PromisedReply<TReply>(token, reply)]);

    /// <summary>Records to write, and whoever is answered when they are committed.</summary>
    /// <param name="transaction">The producer in whose transaction they are: they count when it is committed.</param>
    public void Write(IReadOnlyList<TRecord> records, IReadOnlyList<PromisedReply<TReply>> promises, ProducerIdentity? transaction = null)
    {
        var id = ++lastWriteId;
        inFlight.Add(new PendingWrite(id, records, promises, transaction));
        effects.Add(new CoordinatorEffect<TRecord, TReply>.Write(id, records, transaction));
    }

    /// <summary>Makes sure that a tick comes at <paramref name="deadlineMs"/>; later deadlines than one already asked for cost nothing.</summary>
    public void WakeBy(long deadlineMs)
    {
        if (deadlineMs < wakeAtMs)
        {
            wakeAtMs = deadlineMs;
            effects.Add(new CoordinatorEffect<TRecord, TReply>.WakeAt(deadlineMs));
        }
    }

    public void Start(CoordinatorTask task) => effects.Add(new CoordinatorEffect<TRecord, TReply>.Start(task));

    public void Show(CoordinatorOverview overview) => effects.Add(new CoordinatorEffect<TRecord, TReply>.OverviewChanged(overview));

    public void Remove() => effects.Add(new CoordinatorEffect<TRecord, TReply>.Removed());

    /// <summary>The wake-up asked for has happened.</summary>
    internal void Woken() => wakeAtMs = long.MaxValue;

    /// <summary>The write that ended; null when it is unknown or ended before.</summary>
    internal PendingWrite? End(long writeId, WriteOutcome outcome)
    {
        var place = inFlight.FindIndex(write => write.Id == writeId);
        if (place < 0)
        {
            return null;
        }

        // Otherwise records would be applied out of log order.
        Invariant.Check(place == 0 || outcome != WriteOutcome.Written);
        var write = inFlight[place];
        inFlight.RemoveAt(place);
        return write;
    }

    /// <summary>All writes in flight, when nobody will tell any more how they really ended.</summary>
    internal IReadOnlyList<PendingWrite> EndAll()
    {
        PendingWrite[] ended = [.. inFlight];
        inFlight.Clear();
        return ended;
    }

    internal IReadOnlyList<CoordinatorEffect<TRecord, TReply>> Take()
    {
        if (effects.Count == 0)
        {
            return [];
        }

        var taken = effects;
        effects = [];
        return taken;
    }

    internal sealed record PendingWrite(long Id, IReadOnlyList<TRecord> Records, IReadOnlyList<PromisedReply<TReply>> Promises, ProducerIdentity? Transaction);
}
