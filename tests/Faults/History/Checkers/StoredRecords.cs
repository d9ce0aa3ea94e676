namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Finds what the partitions hold by write, and the next record that a reader must be handed.</summary>
internal sealed class StoredRecords
{
    private readonly TransactionTrace history;
    private readonly Dictionary<WriteId, Place> places = [];
    private readonly long[][] nextCommitted;
    private readonly long[][] nextOfAny;

    public StoredRecords(TransactionTrace history)
    {
        this.history = history;
        nextCommitted = [.. history.Stored.Select(static records => Next(records, toCommitted: true))];
        nextOfAny = [.. history.Stored.Select(static records => Next(records, toCommitted: false))];
        for (var partition = 0; partition < history.Stored.Length; partition++)
        {
            Index(partition, history.Stored[partition]);
        }
    }

    /// <summary>What is wrong with the partitions by themselves.</summary>
    public List<Violation> Anomalies { get; } = [];

    /// <summary>Where a write is; null when it is nowhere.</summary>
    public Place? Find(WriteId id) => places.TryGetValue(id, out var place) ? place : null;

    public bool IsCommitted(WriteId id) => Find(id)?.Fate == Fate.Committed;

    /// <summary>What stands at an offset.</summary>
    public StoredRecord At(int partition, long offset) =>
        offset >= 0 && offset < history.Stored[partition].Length ? history.Stored[partition][offset] : new StoredRecord(WriteId.None, Fate.Missing);

    /// <summary>The first offset from here on whose record a reader must be handed; null when there is none.</summary>
    public long? NextVisible(int partition, long from, bool toCommitted)
    {
        var next = toCommitted ? nextCommitted[partition] : nextOfAny[partition];
        return from < next.Length && next[from] >= 0 ? next[from] : null;
    }

    private static long[] Next(StoredRecord[] records, bool toCommitted)
    {
        var next = new long[records.Length];
        var found = -1L;
        for (var offset = records.Length - 1; offset >= 0; offset--)
        {
            found = records[offset].IsVisible(toCommitted) ? offset : found;
            next[offset] = found;
        }

        return next;
    }

    private void Index(int partition, StoredRecord[] records)
    {
        for (var offset = 0; offset < records.Length; offset++)
        {
            var (id, fate) = records[offset];
            var where = $"{history.Partitions[partition]} at offset {offset}";
            if (fate == Fate.Missing)
            {
                Anomalies.Add(new(ViolationKind.LostWrite, $"{where} has nothing"));
            }
            else if (fate != Fate.Marker && !IsOf(id, partition))
            {
                Anomalies.Add(new(ViolationKind.DivergentRecord, $"{where} has {id}, which nobody wrote there"));
            }
            else if (fate != Fate.Marker && !places.TryAdd(id, new Place(partition, offset, fate)))
            {
                Anomalies.Add(new(ViolationKind.DoubledWrite, $"{where} has {id}, which is at offset {places[id].Offset} already"));
            }
        }
    }

    private bool IsOf(WriteId id, int partition) =>
        id.Transaction >= 0 && id.Transaction < history.Transactions.Count && id.Number >= 0 && id.Number < history.Transactions[id.Transaction].Writes.Count
        && history.Transactions[id.Transaction].Writes[id.Number].Partition == partition;
}

/// <summary>Where a write is, and what became of it.</summary>
internal readonly record struct Place(int Partition, long Offset, Fate Fate);
