using System.Buffers;
using ActorBroker.Records;
using static ActorBroker.Streams.StoreBytes;

namespace ActorBroker.Streams;

/// <summary>
/// The base of window and session stores. A row's key is (segment, key, time, detail): the time and detail are a window's
/// start and sequence number, or a session's end and start. A segment is a span of time, which expires as one key range.
/// </summary>
internal abstract class SegmentedTaskStore<TKey, TValue> : CachingTaskStore<TKey, Windowed<TKey>, TValue>
{
    private const long MinSegmentMs = 1000;

    /// <summary>Java counts a write as dropped only if its segment has expired, and has segments of at least a minute.</summary>
    private const long JavaMinSegmentMs = 60_000;

    private readonly ArrayBufferWriter<byte> rowKeyBuffer = new();
    private readonly ArrayBufferWriter<byte> indexKeyBuffer = new();
    private readonly BufferedTable timeIndex;
    private readonly long segmentMs;
    private readonly bool isPersistent;
    private bool isIndexed;
    private long clockMs;

    protected SegmentedTaskStore(StoreDefinition<TKey, TValue> definition, ITaskStorage storage, long cacheBytes)
        : base(definition, storage, cacheBytes)
    {
        timeIndex = new BufferedTable(storage, $"{definition.Name}/time");
        segmentMs = Math.Max(definition.RetentionMs / 2, MinSegmentMs);
        isPersistent = storage.IsPersistent;
    }

    public override long UncommittedBytes => base.UncommittedBytes + timeIndex.Writes.Bytes;

    protected ArrayBufferWriter<byte> ChangelogKeyBuffer { get; } = new();

    /// <summary>Gets the earliest time that has not expired.</summary>
    protected long EarliestMs => clockMs - Math.Max(Definition.RetentionMs, 1) + 1;

    public override void Commit()
    {
        var firstSegment = (EarliestMs - 1) / segmentMs;
        if (firstSegment > 0)
        {
            Rows.Expire(OfTime(firstSegment));
            timeIndex.Expire(OfTime(firstSegment * segmentMs));
        }

        base.Commit();
        timeIndex.Commit();
        Save("clock", clockMs);
        Save("indexed", isIndexed ? 1 : 0);
    }

    public override void Reset()
    {
        base.Reset();
        timeIndex.Rollback();

        // The first scan by time builds the index in the write buffer, which state on disk may not fit in.
        (clockMs, isIndexed) = (Load("clock") ?? -1, isPersistent || Load("indexed") == 1);
    }

    public sealed override IEnumerable<TableRow> CandidatesOf(RowQuery query)
    {
        // A session that starts in the range can end at any later time.
        var toMs = IsSession ? long.MaxValue : query.ToMs;
        return query.Key is { } key
            ? ScanKey(key, query.FromMs, toMs, query.Positions)
            : Rows.Scan(query.Positions.Within(OfTime(query.FromMs / segmentMs), OfTime((toMs / segmentMs) + 1)));
    }

    public sealed override QueriedRow? Match(TableRow row, RowQuery query)
    {
        var timeMs = TimeOf(row.Key);
        var (startMs, endMs) = IsSession ? (DetailOf(row.Key), timeMs) : (timeMs, Milliseconds.Add(timeMs, Definition.WindowSizeMs));
        return timeMs >= Math.Max(query.FromMs, EarliestMs) && startMs <= query.ToMs && query.Keys.Contains(KeyOf(row.Key))
            ? QueriedRow.Of(row, KeyOf(row.Key).ToArray()) with { StartMs = startMs, EndMs = endMs }
            : null;
    }

    protected static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> rowKey) => rowKey[(TimeSize + sizeof(int))..^(2 * TimeSize)];

    protected static long TimeOf(ReadOnlySpan<byte> rowKey) => ReadTime(rowKey[^(2 * TimeSize)..]);

    protected static long DetailOf(ReadOnlySpan<byte> rowKey) => ReadTime(rowKey[^TimeSize..]);

    protected ReadOnlySpan<byte> RowKey(ReadOnlySpan<byte> key, long timeMs, long detail) =>
        RowKey(timeMs / segmentMs, key, timeMs, detail);

    protected OptionalBytes Find(TKey key, long timeMs, long detail) =>
        timeMs < EarliestMs ? default : Rows.Get(RowKey(Serialize(key), timeMs, detail));

    protected void Update(TKey key, long timeMs, long detail, OptionalBytes row, long timestampMs)
    {
        var rowKey = RowKey(Serialize(key), timeMs, detail);
        var javaSegmentMs = Math.Max(segmentMs, JavaMinSegmentMs);
        if (timeMs < EarliestMs && timeMs / javaSegmentMs < (EarliestMs - 1) / javaSegmentMs)
        {
            Host.RecordDropped(Definition.Name, DropReason.Expired);
        }

        Track(rowKey, row.HasValue);
        Write(rowKey, row, timestampMs);
    }

    protected void RestoreRow(ReadOnlySpan<byte> rowKey, OptionalBytes row)
    {
        Track(rowKey, row.HasValue);
        Rows.Writes.Set(rowKey, row);
    }

    protected IEnumerable<TableRow> ScanKey(byte[] key, long fromMs, long toMs, bool descending) =>
        ScanKey(key, fromMs, toMs, new StoreKeyRange([], null, descending));

    private IEnumerable<TableRow> ScanKey(byte[] key, long fromMs, long toMs, StoreKeyRange positions)
    {
        (fromMs, toMs) = (Math.Max(fromMs, EarliestMs), Math.Min(toMs, clockMs));
        var (first, last) = (fromMs / segmentMs, toMs / segmentMs);
        for (var step = 0; fromMs <= toMs && step <= last - first; step++)
        {
            var segment = positions.Descending ? last - step : first + step;
            var from = RowKey(segment, key, fromMs, long.MinValue).ToArray();
            foreach (var row in Rows.Scan(positions.Within(from, [.. RowKey(segment, key, toMs, long.MaxValue), 0])))
            {
                yield return row;
            }
        }
    }

    protected IEnumerable<TableRow> ScanTime(long fromMs, long toMs)
    {
        if (!isIndexed)
        {
            isIndexed = true;
            foreach (var row in Rows.Scan(StoreKeyRange.All))
            {
                Track(row.Key, exists: true);
            }
        }

        foreach (var (_, rowKey) in timeIndex.Scan(new(OfTime(fromMs), StoreKeyRange.EndOfPrefix(OfTime(toMs)))))
        {
            if (Rows.Get(rowKey).ToArray() is { } value)
            {
                yield return new TableRow(rowKey, value);
            }
        }
    }

    private ReadOnlySpan<byte> RowKey(long segment, ReadOnlySpan<byte> key, long timeMs, long detail) =>
        rowKeyBuffer.Restart().AddTime(segment).AddKey(key).AddTime(timeMs).AddTime(detail).WrittenSpan;

    private void Track(ReadOnlySpan<byte> rowKey, bool exists)
    {
        clockMs = Math.Max(clockMs, TimeOf(rowKey));
        if (isIndexed)
        {
            timeIndex.Writes.Set(IndexKeyOf(rowKey), exists ? rowKey : default(OptionalBytes));
        }
    }

    private ReadOnlySpan<byte> IndexKeyOf(ReadOnlySpan<byte> rowKey)
    {
        var output = indexKeyBuffer.Restart().AddTime(TimeOf(rowKey));
        var key = KeyOf(rowKey);
        if (!Definition.RetainDuplicates)
        {
            return output.AddTime(DetailOf(rowKey)).AddBytes(key).WrittenSpan;
        }

        // Escaping and a terminator preserve the keys' order, although a sequence number follows.
        while (key.IndexOf((byte)0) is >= 0 and var zero)
        {
            output.AddBytes(key[..zero]).AddBytes([0, 1]);
            key = key[(zero + 1)..];
        }

        return output.AddBytes(key).AddBytes([0, 0]).AddTime(DetailOf(rowKey)).WrittenSpan;
    }
}
