namespace ActorBroker.FaultHarness;

/// <summary>Holds a history to its workload's promise. It reads no clock, so a slow machine can cause a stall, but no anomaly.</summary>
internal sealed class Checker
{
    private readonly Promise promise;
    private readonly ILookup<EntryKind, (int Index, Entry Item)> entries;
    private readonly Dictionary<string, (int Index, Entry Item)> sent;
    private readonly Dictionary<string, (int Index, Entry Item)> acknowledged;

    /// <summary>The messages that were acknowledged before the audit and not written off, in that order.</summary>
    private readonly List<string> owed;

    private Checker(History history, Promise promise)
    {
        this.promise = promise;
        entries = history.Entries.Index().ToLookup(static entry => entry.Item.Kind);
        sent = entries[EntryKind.Sent].ToDictionary(static entry => entry.Item.Id);
        acknowledged = entries[EntryKind.Acknowledged].DistinctBy(static one => one.Item.Id).ToDictionary(static one => one.Item.Id);
        var audit = FirstOf(EntryKind.Audit) ?? int.MaxValue;
        var promised = entries[EntryKind.Acknowledged].TakeWhile(entry => entry.Index < audit).Select(static entry => entry.Item.Id);
        owed = [.. promised.Except(IdsOf(EntryKind.WrittenOff))];
    }

    private IEnumerable<string> Delivered => IdsOf(EntryKind.Delivered);

    private IEnumerable<string> Stored => IdsOf(EntryKind.Stored);

    /// <param name="hasStalled">Whether the workload made no progress after an event, or its audit could not finish.</param>
    /// <param name="promise">A weaker promise that holds after the run's events; null for that of the history.</param>
    public static Judgement Judge(History history, bool hasStalled, Promise? promise = null)
    {
        var checker = new Checker(history, promise ?? history.Promise);
        List<Anomaly> anomalies = [.. checker.FindAnomalies().Where(static anomaly => anomaly.Ids.Count > 0)];
        var isIncomplete = checker.owed is [] || (history.Promise.HasReceivers && checker.owed.Except(checker.Delivered).Any());
        return new(anomalies is not [] ? Verdict.Unsafe : hasStalled || isIncomplete ? Verdict.Stalled : Verdict.Passed, anomalies);
    }

    private static IEnumerable<string> Repeated(IEnumerable<string> ids) =>
        ids.CountBy(static id => id).Where(static id => id.Value > 1).Select(static id => id.Key);

    private IEnumerable<Anomaly> FindAnomalies()
    {
        var unstored = FirstOf(EntryKind.ReadBack) is null ? [] : owed.Except(Stored);
        var undelivered = FirstOf(EntryKind.Drained) is null ? [] : owed.Except(Delivered);
        var unflagged = entries[EntryKind.Delivered].Where(static entry => !entry.Item.IsFlagged).Select(static entry => entry.Item.Id);
        yield return new(AnomalyKind.Lost, [.. unstored.Union(undelivered)]);
        yield return new(AnomalyKind.Invented, [.. Delivered.Concat(Stored).Except(sent.Keys)]);
        yield return new(
            AnomalyKind.Duplicated, [.. Repeated(promise.StoresOnce ? Stored : []).Union(Repeated(promise.DeliversOnce ? Delivered : []))]);

        // A receiver may record the first delivery after another one has recorded its repeat, so any one may lack the flag.
        yield return new(AnomalyKind.Unflagged, [.. Repeated(promise.FlagsRepeats ? unflagged : [])]);
        yield return new(AnomalyKind.Reordered, [.. Overtaken(promise.Requeues ? unflagged : Delivered).Union(Overtaken(Stored))]);
        yield return new(AnomalyKind.Moved, [.. entries[EntryKind.Stored].Where(IsMoved).Select(static entry => entry.Item.Id)]);
        yield return new(AnomalyKind.Rewound, promise.Rereads ? [] : FindRewound());
        yield return new(AnomalyKind.Reported, [.. IdsOf(EntryKind.Reported)]);
    }

    /// <summary>Returns the messages whose first occurrence follows that of a message that should come after them.</summary>
    private IEnumerable<string> Overtaken(IEnumerable<string> ids)
    {
        Dictionary<int, int> latestSent = [];
        foreach (var id in promise.Order == Order.None ? [] : ids.Distinct().Where(sent.ContainsKey))
        {
            var (sentAt, lane) = (sent[id].Index, sent[id].Item.Lane);
            var precedesFrom = promise.Order == Order.Sent ? sentAt : acknowledged.TryGetValue(id, out var ack) ? ack.Index : int.MaxValue;
            if (precedesFrom < latestSent.GetValueOrDefault(lane))
            {
                yield return id;
            }

            latestSent[lane] = Math.Max(latestSent.GetValueOrDefault(lane), sentAt);
        }
    }

    private bool IsMoved((int Index, Entry Item) stored) => stored.Item.Offset is { } found
        && acknowledged.TryGetValue(stored.Item.Id, out var ack) && ack.Item.Offset is { } promised && promised != found;

    /// <summary>A fault repeats the latest messages. Only a lost position repeats every lane's first message after an event.</summary>
    private List<string> FindRewound()
    {
        var settled = FirstOf(EntryKind.Event) ?? int.MaxValue;
        var deliveries = entries[EntryKind.Delivered].ToLookup(entry => entry.Index < settled, static entry => entry.Item.Id);
        List<string> first = [.. owed.Intersect(deliveries[true]).Where(sent.ContainsKey).DistinctBy(id => sent[id].Item.Lane)];
        return first.Except(deliveries[false]).Any() ? [] : first;
    }

    private IEnumerable<string> IdsOf(EntryKind kind) => entries[kind].Select(static entry => entry.Item.Id);

    private int? FirstOf(EntryKind kind) => entries[kind].Select(static entry => (int?)entry.Index).FirstOrDefault();
}
