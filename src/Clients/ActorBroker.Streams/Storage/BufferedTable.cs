using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>A committed table, overlaid with the writes since the last commit.</summary>
internal sealed class BufferedTable(ITaskStorage storage, string name)
{
    private const int MaxPageRows = 256;

    private readonly int id = storage.OpenTable(name);
    private byte[] expiredBefore = [];

    /// <summary>All committed keys below this one are deleted. A table that is used as a queue skips them in one step.</summary>
    private byte[] head = [];
    private int generation;

    /// <summary>Gets the uncommitted writes. An entry without a value is a deletion.</summary>
    public ByteMap Writes { get; } = new();

    public OptionalBytes Get(ReadOnlySpan<byte> key) => Writes.Find(key) is >= 0 and var slot ? Writes.ValueAt(slot) : GetCommitted(key);

    public OptionalBytes GetCommitted(ReadOnlySpan<byte> key) => storage.Get(id, key);

    /// <summary>Returns the current rows of a range. It omits keys that are first written during the scan, so that it ends.</summary>
    public IEnumerable<TableRow> Scan(StoreKeyRange range)
    {
        var page = new Queue<TableRow>();
        var (seenGeneration, slotLimit, pageRows, hasMore, written) = (generation - 1, 0, 1, true, -1);
        while (!range.IsEmpty)
        {
            if (seenGeneration != generation)
            {
                page.Clear();
                (seenGeneration, slotLimit, hasMore) = (generation, Writes.SlotCount, true);
                written = FirstWrite(range, slotLimit);
            }

            if (page.Count == 0 && hasMore)
            {
                storage.Read(id, StartsAtHead(range) ? range with { From = head } : range, pageRows, page);
                (hasMore, pageRows) = (page.Count == pageRows, Math.Min(8 * pageRows, MaxPageRows));
            }

            if (page.Count == 0 && written < 0)
            {
                yield break;
            }

            var order = page.Count == 0 ? 1 : written < 0 ? -1 : range.Compare(page.Peek().Key, Writes.KeyAt(written));
            var row = order <= 0 ? page.Dequeue() : new TableRow(Writes.KeyAt(written).ToArray(), []);
            var slot = order >= 0 ? written : Writes.Find(row.Key);
            var value = slot < 0 ? row.Value : Writes.ValueAt(slot).ToArray();
            var rest = range.After(row.Key);
            if (order <= 0 && value is null && !range.Descending && StartsAtHead(range))
            {
                head = rest.From;
            }

            range = rest;
            if (value is not null)
            {
                yield return row with { Value = value };
            }

            if (order >= 0)
            {
                written = FirstWrite(range, slotLimit);
            }
        }
    }

    /// <summary>Deletes the keys below a bound, as part of the commit in progress.</summary>
    public void Expire(byte[] before)
    {
        if (before.AsSpan().SequenceCompareTo(expiredBefore) > 0)
        {
            storage.Truncate(id, expiredBefore, before);
            expiredBefore = before;
        }
    }

    public void Commit()
    {
        for (var slot = 0; slot < Writes.SlotCount; slot++)
        {
            var key = Writes.KeyAt(slot);
            if (key.SequenceCompareTo(expiredBefore) >= 0)
            {
                storage.Write(id, key, Writes.ValueAt(slot));
                if (Writes.HasValue(slot) && key.SequenceCompareTo(head) < 0)
                {
                    head = key.ToArray();
                }
            }
        }

        Writes.Clear();
        generation++;
    }

    public void Rollback()
    {
        Writes.Clear();
        head = [];
        generation++;
    }

    private bool StartsAtHead(StoreKeyRange range) => range.From.AsSpan().SequenceCompareTo(head) <= 0;

    private int FirstWrite(StoreKeyRange range, int slotLimit) =>
        slotLimit == 0 ? -1 : Writes.Order.Scan(range).FirstOrDefault(slot => slot < slotLimit, -1);
}
