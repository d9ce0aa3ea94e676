using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;

namespace ActorBroker.Streams;

internal sealed class SessionTaskStore<TKey, TValue>(StoreDefinition<TKey, TValue> definition, ITaskStorage storage, long cacheBytes)
    : SegmentedTaskStore<TKey, TValue>(definition, storage, cacheBytes), ISessionStore<TKey, TValue>
{
    private const int SuffixSize = 2 * sizeof(long);

    public bool TryGet(Windowed<TKey> session, [MaybeNullWhen(false)] out TValue value) =>
        TryDecode(Find(session.Key, session.EndMs, session.StartMs), out value, out _);

    public IEnumerable<StoreEntry<Windowed<TKey>, TValue>> FindSessions(TKey key, long earliestEndMs, long latestStartMs) =>
        ScanKey(Serialize(key).ToArray(), earliestEndMs, long.MaxValue, descending: false)
            .Where(row => DetailOf(row.Key) <= latestStartMs)
            .Select(row => EntryOf(new Windowed<TKey>(key, DetailOf(row.Key), TimeOf(row.Key)), row.Value));

    /// <remarks>With the default retention, a session closes a millisecond after it expires, and must still be emitted.</remarks>
    public IEnumerable<StoreEntry<Windowed<TKey>, TValue>> FetchAll(long fromEndMs, long toEndMs) =>
        ScanTime(Math.Max(fromEndMs, EarliestMs - 1), toEndMs).Select(Decode);

    public void Put(Windowed<TKey> session, TValue? value) =>
        Update(session.Key, session.EndMs, session.StartMs, Encode(value, session.EndMs), session.EndMs);

    public void Delete(Windowed<TKey> session) => Update(session.Key, session.EndMs, session.StartMs, default, session.EndMs);

    public override bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs)
    {
        if (key.Length < SuffixSize)
        {
            return false;
        }

        var endMs = BinaryPrimitives.ReadInt64BigEndian(key[^SuffixSize..]);
        var startMs = BinaryPrimitives.ReadInt64BigEndian(key[^sizeof(long)..]);
        RestoreRow(RowKey(key[..^SuffixSize], endMs, startMs), EncodeBytes(value, endMs));
        return true;
    }

    protected override Windowed<TKey> DecodeKey(ReadOnlySpan<byte> rowKey) =>
        new(KeySerde.Deserialize(KeyOf(rowKey)), DetailOf(rowKey), TimeOf(rowKey));

    protected override ReadOnlySpan<byte> ChangelogKeyOf(ReadOnlySpan<byte> rowKey) =>
        ChangelogKeyBuffer.Restart().AddBytes(KeyOf(rowKey)).AddInt64(TimeOf(rowKey)).AddInt64(DetailOf(rowKey)).WrittenSpan;
}
