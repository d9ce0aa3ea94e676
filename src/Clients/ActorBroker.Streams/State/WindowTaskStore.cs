using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;

namespace ActorBroker.Streams;

internal sealed class WindowTaskStore<TKey, TValue>(StoreDefinition<TKey, TValue> definition, ITaskStorage storage, long cacheBytes)
    : SegmentedTaskStore<TKey, TValue>(definition, storage, cacheBytes), IWindowStore<TKey, TValue>
{
    private const int SuffixSize = sizeof(long) + sizeof(int);

    /// <summary>Distinguishes duplicates. It survives a restart, so that a new duplicate cannot replace an old one.</summary>
    private int sequence;

    public bool TryGet(TKey key, long startMs, [MaybeNullWhen(false)] out TValue value, out long timestampMs)
    {
        var row = Definition.RetainDuplicates
            ? ScanKey(Serialize(key).ToArray(), startMs, startMs, descending: true).FirstOrDefault().Value
            : Find(key, startMs, 0);
        return TryDecode(row, out value, out timestampMs);
    }

    public IEnumerable<StoreEntry<Windowed<TKey>, TValue>> Fetch(TKey key, long fromStartMs, long toStartMs, bool descending = false) =>
        ScanKey(Serialize(key).ToArray(), fromStartMs, toStartMs, descending).Select(row => EntryOf(WindowOf(key, row.Key), row.Value));

    public IEnumerable<StoreEntry<Windowed<TKey>, TValue>> FetchAll(long fromStartMs, long toStartMs) =>
        ScanTime(Math.Max(fromStartMs, EarliestMs), toStartMs).Select(Decode);

    public void Put(TKey key, long startMs, TValue? value, long? timestampMs = null)
    {
        var timeMs = timestampMs ?? Host.TimestampMs;
        PutRow(key, startMs, Encode(value, timeMs), timeMs);
    }

    public void Delete(TKey key, long startMs) => PutRow(key, startMs, default, Host.TimestampMs);

    public override bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs)
    {
        if (key.Length < SuffixSize)
        {
            return false;
        }

        sequence = Definition.RetainDuplicates ? BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]) : 0;
        if (value.HasValue || !Definition.RetainDuplicates)
        {
            var startMs = BinaryPrimitives.ReadInt64BigEndian(key[^SuffixSize..]);
            RestoreRow(RowKey(key[..^SuffixSize], startMs, sequence), EncodeBytes(value, timestampMs));
        }

        return true;
    }

    public override void Commit()
    {
        base.Commit();
        Save("sequence", sequence);
    }

    public override void Reset()
    {
        base.Reset();
        sequence = (int)(Load("sequence") ?? 0);
    }

    protected override Windowed<TKey> DecodeKey(ReadOnlySpan<byte> rowKey) => WindowOf(KeySerde.Deserialize(KeyOf(rowKey)), rowKey);

    protected override ReadOnlySpan<byte> ChangelogKeyOf(ReadOnlySpan<byte> rowKey) =>
        ChangelogKeyBuffer.Restart().AddBytes(KeyOf(rowKey)).AddInt64(TimeOf(rowKey)).AddInt32((int)DetailOf(rowKey)).WrittenSpan;

    private Windowed<TKey> WindowOf(TKey key, ReadOnlySpan<byte> rowKey) =>
        new(key, TimeOf(rowKey), Milliseconds.Add(TimeOf(rowKey), Definition.WindowSizeMs));

    private void PutRow(TKey key, long startMs, OptionalBytes row, long timestampMs)
    {
        if (Definition.RetainDuplicates)
        {
            sequence = (sequence + 1) & int.MaxValue;
            if (!row.HasValue)
            {
                Log(ChangelogKeyOf(RowKey(Serialize(key), startMs, sequence)), default, Host.TimestampMs);
                return;
            }
        }

        Update(key, startMs, sequence, row, timestampMs);
    }
}
