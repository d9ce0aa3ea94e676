using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;
using static ActorBroker.Streams.StoreBytes;

namespace ActorBroker.Streams;

/// <summary>A row's key is (key, timestamp), and a tombstone is an empty row. A queue by time finds the rows to prune.</summary>
internal sealed class VersionedTaskStore<TKey, TValue> : TaskStore<TKey, TValue>, IVersionedStore<TKey, TValue>
{
    /// <summary>How many more versions a commit may prune than it writes. It bounds a commit after a jump in time.</summary>
    private const int ExtraPrunedVersions = 4096;

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly BufferedTable timeIndex;
    private long clockMs;
    private long prunedMs;

    public VersionedTaskStore(StoreDefinition<TKey, TValue> definition, ITaskStorage storage)
        : base(definition, storage) => timeIndex = new BufferedTable(storage, $"{definition.Name}/time");

    public override long UncommittedBytes => base.UncommittedBytes + timeIndex.Writes.Bytes;

    private long EarliestMs => clockMs - Definition.RetentionMs;

    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value, out long timestampMs) =>
        TryGet(key, long.MaxValue, out value, out timestampMs);

    public bool TryGet(TKey key, long asOfMs, [MaybeNullWhen(false)] out TValue value, out long timestampMs) =>
        TryDecode(Find(Serialize(key), asOfMs), out value, out timestampMs);

    public VersionedPutResult Put(TKey key, TValue? value, long timestampMs) =>
        PutRow(Serialize(key), Encode(value, timestampMs), timestampMs);

    public VersionedPutResult Delete(TKey key, long timestampMs) => PutRow(Serialize(key), default, timestampMs);

    public override bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs)
    {
        if (timestampMs >= EarliestMs)
        {
            Add(key, EncodeBytes(value, timestampMs), timestampMs);
        }

        return true;
    }

    public override IEnumerable<TableRow> CandidatesOf(RowQuery query)
    {
        var range = query.Positions;
        if (query.Key is { } key)
        {
            var first = Latest(key, long.MinValue, query.FromMs)?.Key ?? RowKey(key, query.FromMs).ToArray();
            range = range.Within(first, [.. RowKey(key, query.ToMs), 0]);
        }

        foreach (var row in Rows.Scan(range))
        {
            yield return row;
        }
    }

    public override QueriedRow? Match(TableRow row, RowQuery query)
    {
        var (key, timeMs) = (row.Key[sizeof(int)..^TimeSize], ReadTime(row.Key.AsSpan(^TimeSize)));
        if (row.Value.Length == 0 || timeMs > query.ToMs || !query.Keys.Contains(key))
        {
            return null;
        }

        var next = Rows.Scan(new([.. row.Key, 0], [.. RowKey(key, long.MaxValue), 0])).FirstOrDefault().Key;
        long? endMs = next is null ? null : ReadTime(next.AsSpan(^TimeSize));
        return endMs is null || (query.ToMs >= EarliestMs && endMs > Math.Max(query.FromMs, EarliestMs))
            ? QueriedRow.Of(row, key) with { StartMs = timeMs, EndMs = endMs }
            : null;
    }

    public override void PrepareCommit()
    {
        var due = timeIndex.Scan(new(OfTime(prunedMs), OfTime(EarliestMs))).Take(Rows.Writes.SlotCount + ExtraPrunedVersions);
        foreach (var (indexKey, _) in due)
        {
            prunedMs = ReadTime(indexKey);
            Prune(indexKey.AsSpan(TimeSize), prunedMs);
            timeIndex.Writes.Set(indexKey, default);
        }
    }

    public override void Commit()
    {
        base.Commit();
        timeIndex.Commit();
        Save("clock", clockMs);
    }

    public override void Reset()
    {
        base.Reset();
        timeIndex.Rollback();
        (clockMs, prunedMs) = (Load("clock") ?? -1, long.MinValue);
    }

    private ReadOnlySpan<byte> RowKey(ReadOnlySpan<byte> key, long timeMs) => buffer.Restart().AddKey(key).AddTime(timeMs).WrittenSpan;

    private TableRow? Latest(ReadOnlySpan<byte> key, long fromMs, long toMs) =>
        Rows.Scan(new(RowKey(key, fromMs).ToArray(), [.. RowKey(key, toMs), 0], Descending: true)).FirstOrDefault() is { Key: not null } row
            ? row
            : null;

    private bool IsSuperseded(ReadOnlySpan<byte> key, long timeMs) => timeMs < clockMs && Latest(key, timeMs + 1, clockMs) is not null;

    private byte[]? Find(ReadOnlySpan<byte> key, long asOfMs) =>
        asOfMs < EarliestMs && IsSuperseded(key, asOfMs) ? null : Latest(key, long.MinValue, asOfMs)?.Value;

    private VersionedPutResult PutRow(ReadOnlySpan<byte> key, OptionalBytes row, long timestampMs)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(timestampMs);

        // Java also logs a rejected write, so restoration must reject it again.
        Log(key, PayloadOf(row), timestampMs);
        if (timestampMs < EarliestMs)
        {
            return VersionedPutResult.Rejected;
        }

        Add(key, row, timestampMs);
        return IsSuperseded(key, timestampMs) ? VersionedPutResult.Superseded : VersionedPutResult.Latest;
    }

    private void Add(ReadOnlySpan<byte> key, OptionalBytes row, long timestampMs)
    {
        (clockMs, prunedMs) = (Math.Max(clockMs, timestampMs), Math.Min(prunedMs, timestampMs));
        Rows.Writes.Set(RowKey(key, timestampMs), row.Bytes);
        timeIndex.Writes.Set(buffer.Restart().AddTime(timestampMs).AddBytes(key).WrittenSpan, ReadOnlySpan<byte>.Empty);
    }

    /// <summary>Handles a version that has left the history: it hides its predecessor, and a final tombstone hides nothing.</summary>
    private void Prune(ReadOnlySpan<byte> key, long timeMs)
    {
        if (Latest(key, long.MinValue, timeMs - 1) is { } previous)
        {
            Rows.Writes.Set(previous.Key, default);
        }

        if (Rows.Get(RowKey(key, timeMs)).Bytes.IsEmpty && !IsSuperseded(key, timeMs))
        {
            Rows.Writes.Set(RowKey(key, timeMs), default);
        }
    }
}
