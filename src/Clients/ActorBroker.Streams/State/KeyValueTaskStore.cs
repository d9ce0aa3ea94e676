using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;

namespace ActorBroker.Streams;

internal sealed class KeyValueTaskStore<TKey, TValue>(StoreDefinition<TKey, TValue> definition, ITaskStorage storage, long cacheBytes)
    : CachingTaskStore<TKey, TKey, TValue>(definition, storage, cacheBytes), IKeyValueStore<TKey, TValue>
{
    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value, out long timestampMs) =>
        TryDecode(Rows.Get(Serialize(key)), out value, out timestampMs);

    public IEnumerable<StoreEntry<TKey, TValue>> All(bool descending = false) => Scan(new([], null, descending));

    public IEnumerable<StoreEntry<TKey, TValue>> Range(TKey from, TKey to, bool descending = false) =>
        Scan(new(Serialize(from).ToArray(), [.. Serialize(to), 0], descending));

    public IEnumerable<StoreEntry<TKey, TValue>> Prefix(TKey prefix)
    {
        var bytes = Serialize(prefix).ToArray();
        return Scan(new(bytes, StoreKeyRange.EndOfPrefix(bytes)));
    }

    public void Put(TKey key, TValue? value, long? timestampMs = null)
    {
        var timeMs = timestampMs ?? Host.TimestampMs;
        Write(Serialize(key), Encode(value, timeMs), timeMs);
    }

    public void Delete(TKey key) => Write(Serialize(key), default, Host.TimestampMs);

    public override bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs)
    {
        Rows.Writes.Set(key, EncodeBytes(value, timestampMs));
        return true;
    }

    public override IEnumerable<TableRow> CandidatesOf(RowQuery query)
    {
        var range = query.Positions.Within(query.Keys.From, query.Keys.To);
        if (query.Key is not { } key)
        {
            foreach (var row in Rows.Scan(range))
            {
                yield return row;
            }
        }
        else if (range.Contains(key) && Rows.Get(key).ToArray() is { } value)
        {
            yield return new TableRow(key, value);
        }
    }

    public override QueriedRow Match(TableRow row, RowQuery query) => QueriedRow.Of(row, row.Key);

    protected override TKey DecodeKey(ReadOnlySpan<byte> rowKey) => KeySerde.Deserialize(rowKey);

    private IEnumerable<StoreEntry<TKey, TValue>> Scan(StoreKeyRange range) => Rows.Scan(range).Select(Decode);
}
