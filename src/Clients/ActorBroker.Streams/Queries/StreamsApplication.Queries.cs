namespace ActorBroker.Streams;

public sealed partial class StreamsApplication
{
    /// <summary>Gets or sets the client for other instances; null if queries are not forwarded.</summary>
    internal RemoteStoreQuery? RemoteQuery { get; set; }

    internal IEnumerable<StoreDefinition> QueryableStores => Topology.Stores.Values
        .Where(static store => store is { HasGeneratedName: false, IsBuffer: false })
        .OrderBy(static store => store.Name, StringComparer.Ordinal);

    /// <summary>Returns a named store for interactive queries. The instance does not have to be running yet.</summary>
    /// <typeparam name="TKey">The type of the keys, without their window or session.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    /// <exception cref="StoreQueryException">There is no such store.</exception>
    /// <exception cref="ArgumentException">The store has other types.</exception>
    public QueryableStore<TKey, TValue> Store<TKey, TValue>(string name) => FindStore(QueryableStores, name) switch
    {
        StoreDefinition<TKey, TValue> store => new(this, store),
        var other => throw new ArgumentException($"Store '{name}' is {other}, not of {typeof(TKey)} and {typeof(TValue)}."),
    };

    internal static StoreDefinition FindStore(IEnumerable<StoreDefinition> stores, string name) =>
        stores.FirstOrDefault(store => store.Name == name) ?? throw new StoreQueryException(
            StoreQueryFailure.UnknownStore,
            $"There is no store '{name}'. Only named stores can be queried: "
            + $"{string.Join(", ", stores.Select(static store => store.Name).DefaultIfEmpty("there are none"))}.");
}
