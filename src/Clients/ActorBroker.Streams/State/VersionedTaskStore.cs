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

    /// <summary>How many restored keys one pass repeats. It bounds the transactions after a restore.</summary>
    private const int RepeatedKeysPerPass = 4096;

    private const long RepeatIntervalMs = 1000;
    private const string RepeatHeader = "latest";

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly BufferedTable timeIndex;

    /// <summary>The restored keys whose last changelog record, which compaction retains, may not be their latest version.</summary>
    private readonly BufferedTable lateKeys;

    private IDisposable? repeatTimer;
    private long clockMs;
    private long prunedMs;

    public VersionedTaskStore(StoreDefinition<TKey, TValue> definition, ITaskStorage storage)
        : base(definition, storage)
    {
        timeIndex = new BufferedTable(storage, $"{definition.Name}/time");
        lateKeys = new BufferedTable(storage, $"{definition.Name}/late");
    }

    public override long UncommittedBytes => base.UncommittedBytes + timeIndex.Writes.Bytes + lateKeys.Writes.Bytes;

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
        if (Apply(key, EncodeBytes(value, timestampMs), timestampMs) != VersionedPutResult.Latest && Definition.Logging)
        {
            lateKeys.Writes.Set(key, ReadOnlySpan<byte>.Empty);
        }

        return true;
    }

    public override bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs, IReadOnlyList<RecordHeader> headers)
    {
        if (!headers.Any(static header => header.Key == RepeatHeader))
        {
            return TryRestore(key, value, timestampMs);
        }

        // A repeated version can be older than the history retention.
        Add(key, EncodeBytes(value, timestampMs), timestampMs);
        lateKeys.Writes.Set(key, default);
        return true;
    }

    public override void Activate(IStateHost task)
    {
        base.Activate(task);
        repeatTimer ??= Host.Schedule(Definition.Name, RepeatIntervalMs, PunctuationType.WallClock, _ => RepeatRestoredKeys());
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
        lateKeys.Commit();
        Save("clock", clockMs);
    }

    public override void Reset()
    {
        base.Reset();
        timeIndex.Rollback();
        lateKeys.Rollback();
        repeatTimer = null;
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
        var result = Apply(key, row, timestampMs);
        if (result != VersionedPutResult.Latest && Definition.Logging)
        {
            RepeatLatestVersion(key);
        }

        return result;
    }

    private VersionedPutResult Apply(ReadOnlySpan<byte> key, OptionalBytes row, long timestampMs)
    {
        if (timestampMs < EarliestMs)
        {
            return VersionedPutResult.Rejected;
        }

        Add(key, row, timestampMs);
        return IsSuperseded(key, timestampMs) ? VersionedPutResult.Superseded : VersionedPutResult.Latest;
    }

    /// <summary>Logs a key's latest version after a late write, so that compaction retains that version.</summary>
    private void RepeatLatestVersion(ReadOnlySpan<byte> key)
    {
        // A key without versions gets a tombstone that is as late as any rejected write.
        var latest = Latest(key, long.MinValue, long.MaxValue);
        var timeMs = latest is { } row ? ReadTime(row.Key.AsSpan(^TimeSize)) : EarliestMs - 1;
        Log(key, latest?.Value is { Length: > 0 } value ? PayloadOf(value) : default, timeMs, [new(RepeatHeader, null)]);
    }

    /// <summary>Repairs a changelog that Kafka Streams wrote, or that a crash cut short after a late write.</summary>
    private void RepeatRestoredKeys()
    {
        var isIdle = true;
        foreach (var (key, _) in lateKeys.Scan(StoreKeyRange.All).Take(RepeatedKeysPerPass))
        {
            RepeatLatestVersion(key);
            lateKeys.Writes.Set(key, default);
            isIdle = false;
        }

        if (isIdle)
        {
            repeatTimer?.Dispose();
            repeatTimer = null;
        }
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
