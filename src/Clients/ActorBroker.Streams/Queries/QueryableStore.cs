using System.Runtime.CompilerServices;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>
/// Reads the committed data of all partitions of a store. It is thread-safe and remains valid across rebalances. Queries
/// reach other instances once <c>MapStreamQueries</c> of ActorBroker.Streams.Hosting has been called.
/// </summary>
public sealed class QueryableStore<TKey, TValue>
{
    private readonly StoreDefinition definition;
    private readonly StoreQueryRouter router;
    private readonly Serde<TKey> keys;
    private readonly Serde<TValue> values;

    internal QueryableStore(StreamsApplication application, StoreDefinition<TKey, TValue> definition)
    {
        var topic = definition.Changelog.Resolve(application.Options.ApplicationId);
        (this.definition, router) = (definition, new StoreQueryRouter(application, definition.Name));
        (keys, values) = (definition.KeySerde.ForTopic(topic, isKey: true), definition.ValueSerde.ForTopic(topic, isKey: false));
    }

    /// <summary>Returns a key's value, or its latest window, session or version; null if there is none.</summary>
    /// <exception cref="StoreQueryException">The key's partition is not available.</exception>
    public Task<QueryEntry<TKey, TValue>?> GetAsync(TKey key, CancellationToken cancellation = default) =>
        FirstAsync(new() { Key = key, Descending = true }, cancellation);

    /// <summary>Returns the version of a key that was valid at a time, or null.</summary>
    /// <exception cref="StoreQueryException">The key's partition is not available.</exception>
    /// <exception cref="ArgumentException">The store is not versioned.</exception>
    public Task<QueryEntry<TKey, TValue>?> GetAsOfAsync(TKey key, DateTimeOffset time, CancellationToken cancellation = default) =>
        FirstAsync(AsOf(new() { Key = key }, time), cancellation);

    /// <summary>
    /// Returns the matching entries, reading them in pages. A key-value store is ordered by key; in other stores, each
    /// key's entries are ordered by time. Commits continue meanwhile, so the result is not a snapshot.
    /// </summary>
    /// <param name="query">The conditions; null for all entries.</param>
    /// <param name="cancellation">Cancels the query.</param>
    /// <exception cref="StoreQueryException">A partition is not available.</exception>
    /// <exception cref="ArgumentException">The time range is reversed, or the store is a key-value store, which has none.</exception>
    public async IAsyncEnumerable<QueryEntry<TKey, TValue>> QueryAsync(
        StoreQuery<TKey>? query = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var compiled = Compile(query ?? new());
        StoreCursor? cursor = null;
        do
        {
            (var entries, cursor) = await ReadPageAsync(compiled, cursor, cancellation).ConfigureAwait(false);
            foreach (var entry in entries)
            {
                yield return entry;
            }
        }
        while (cursor is not null);
    }

    internal StoreQuery<TKey> AsOf(StoreQuery<TKey> query, DateTimeOffset time) => definition.Kind == StateStoreKind.Versioned
        ? query with { FromTime = time, ToTime = time }
        : throw new ArgumentException($"Store '{definition.Name}' is not versioned, so it cannot be read as of a time.");

    internal RowQuery Compile(StoreQuery<TKey> query)
    {
        var hasTime = query.FromTime is not null || query.ToTime is not null;
        if (hasTime && definition.Kind == StateStoreKind.KeyValue)
        {
            throw new ArgumentException($"Store '{definition.Name}' has no windows, sessions or versions. Remove the time range.");
        }

        if (query.FromTime > query.ToTime)
        {
            throw new ArgumentException("The time range ends before it starts. Swap its bounds.");
        }

        var (key, prefix) = (BytesOf(query.MaybeKey), BytesOf(query.MaybePrefix) ?? []);
        var isLatest = definition.Kind == StateStoreKind.Versioned && !hasTime;
        return new RowQuery
        {
            Key = key,
            Keys = new StoreKeyRange(BytesOf(query.MaybeFrom) ?? [], BytesOf(query.MaybeTo) is { } to ? [.. to, 0] : null)
                .Within(prefix, StoreKeyRange.EndOfPrefix(prefix)),
            Positions = new StoreKeyRange([], null, query.Descending),
            FromMs = query.FromTime?.ToUnixTimeMilliseconds() ?? (isLatest ? long.MaxValue : long.MinValue),
            ToMs = query.ToTime?.ToUnixTimeMilliseconds() ?? long.MaxValue,
            AllowStale = query.AllowStale,
            Partition = key is null || query.AllPartitions
                ? null
                : router.Partitioner.PartitionOf(key.AsSpan(..^keys.WindowSuffixLength), router.CountPartitions()),
        };
    }

    internal async Task<(List<QueryEntry<TKey, TValue>> Entries, StoreCursor? Next)> ReadPageAsync(
        RowQuery query, StoreCursor? after, CancellationToken cancellation)
    {
        var (rows, next) = await router.ReadPageAsync(query, after, cancellation).ConfigureAwait(false);
        return (rows.ConvertAll(Read), next);
    }

    private async Task<QueryEntry<TKey, TValue>?> FirstAsync(StoreQuery<TKey> query, CancellationToken cancellation) =>
        (await ReadPageAsync(Compile(query) with { Limit = 1 }, null, cancellation).ConfigureAwait(false)).Entries.FirstOrDefault();

    private byte[]? BytesOf(Maybe<TKey> key) => key.HasValue ? keys.Serialize(key.Value) : null;

    private QueryEntry<TKey, TValue> Read(QueriedRow row) => new(keys.Deserialize(row.Key), values.Deserialize(row.Value), row.TimestampMs)
    {
        StartMs = row.StartMs,
        EndMs = row.EndMs,
        Partition = row.Partition,
        IsStale = row.IsStale,
    };
}
