namespace ActorBroker.Streams;

/// <summary>How a table is computed. Downstream operators add their requirements while the topology is built.</summary>
internal abstract class TablePlan
{
    /// <summary>Gets the tables of the same task from which this table is computed.</summary>
    public TablePlan[] Parents { get; init; } = [];

    public StoreDefinition? Store { get; set; }

    /// <summary>Gets or sets the action that adds a store, for a table that cannot compute old values without one.</summary>
    public Action? AddStore { get; set; }

    /// <summary>Gets the stores that a lookup reads in addition to the parents' stores.</summary>
    public IReadOnlyList<string> ExtraStores { get; init; } = [];

    /// <summary>Gets the windows, if this table is a windowed aggregation.</summary>
    public AggregationWindows? Windows { get; init; }

    public bool EmitsOnClose { get; init; }

    /// <summary>Gets or sets whether a downstream operator treats this table's closed windows as final.</summary>
    public bool HasFinalResults { get; set; }

    public bool SendsOldValues { get; private set; }

    /// <summary>Gets whether every update is forwarded immediately, so that the cache only delays the changelog.</summary>
    public bool ForwardsEagerly { get; private set; }

    public bool HasLookups { get; private set; }

    public bool IsVersioned => HistoryRetentionMs is not null;

    public long? HistoryRetentionMs => (Store, Parents) switch
    {
        ({ Kind: StateStoreKind.Versioned } store, _) => store.RetentionMs,
        (null, [var parent]) => parent.HistoryRetentionMs,
        _ => null,
    };

    public IEnumerable<TablePlan> Roots => Parents is [] ? [this] : Parents.SelectMany(static parent => parent.Roots).Distinct();

    /// <param name="addStore">Whether to add a store where old values are not available without one.</param>
    public bool RequestOldValues(bool addStore = true)
    {
        if (Store is null && addStore)
        {
            AddStore?.Invoke();
        }

        return SendsOldValues |= Store is not null || (AddStore is null && Parents.All(parent => parent.RequestOldValues(addStore)));
    }

    public void RequireEagerUpdates()
    {
        ForwardsEagerly = true;
        RequireEagerParents();
    }

    public void RequireEagerParents() => Array.ForEach(Parents, static parent => parent.RequireEagerUpdates());

    /// <summary>Makes lookups possible and current, and returns the stores that they read.</summary>
    public string[] RequireLookups()
    {
        HasLookups = true;
        if (Store is null)
        {
            AddStore?.Invoke();
        }

        if (Store is null)
        {
            return [.. Parents.SelectMany(static parent => parent.RequireLookups()), .. ExtraStores];
        }

        RequireEagerParents();
        return [Store.Name];
    }
}

internal sealed class TablePlan<TKey, TValue> : TablePlan
{
    /// <summary>Gets the initial value, if this table is a stream aggregation that has one.</summary>
    public Func<TValue>? Seed { get; init; }

    /// <summary>Gets the lookup of a table without a store.</summary>
    public Func<ProcessorContext, RowLookup<TKey, TValue>>? ComputedLookup { get; init; }

    public Func<object, TableRows<TKey, TValue>> AdaptStore { get; init; } = static store => store is IVersionedStore<TKey, TValue> versions
        ? new VersionedRows<TKey, TValue>(versions)
        : new KeyValueRows<TKey, TValue>((IKeyValueStore<TKey, TValue>)store);

    public RowLookup<TKey, TValue> OpenLookup(ProcessorContext context) =>
        Store is null ? ComputedLookup!(context) : AdaptStore(context.Host.GetStore(Store.Name)).Get;
}
