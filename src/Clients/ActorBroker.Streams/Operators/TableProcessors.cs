using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>A processor whose output is a table. It writes the table's store, if there is one, and forwards the changes.</summary>
internal abstract class TableProcessor<TKeyIn, TValueIn, TKey, TValue>(TablePlan<TKey, TValue> plan)
    : StreamProcessor<TKeyIn, TValueIn, TKey, TableChange<TValue>>
{
    private bool defersUpdates;

    protected TablePlan<TKey, TValue> Plan => plan;

    protected TableRows<TKey, TValue>? Rows { get; private set; }

    public override void Initialize()
    {
        if (plan.Store is null)
        {
            return;
        }

        var store = Context.Host.GetStore(plan.Store.Name);
        Rows = plan.AdaptStore(store);
        defersUpdates = plan.EmitsOnClose
            || (!plan.ForwardsEagerly && store is ICachingStore<TKey, TValue> cache
                && cache.TrySetFlushListener(Flush, plan.SendsOldValues));
    }

    protected void Update(TKey key, TableChange<TValue> change, long timestampMs, RecordHeader[] headers)
    {
        if (Rows is not null)
        {
            // The old value is read again because an aggregator may have changed its argument in place.
            var old = plan.SendsOldValues && !defersUpdates ? Rows.Get(key).Value : default;
            Context.Host.UpdateHeaders = headers is [] ? null : headers;
            var result = Rows.Put(key, change.New, timestampMs);
            if (result == VersionedPutResult.Rejected)
            {
                Context.Host.RecordDropped(Context.Name, DropReason.Expired);
                return;
            }

            change = new(change.New, old, result == VersionedPutResult.Superseded);
        }

        if (!defersUpdates)
        {
            Forward(new(key, change, timestampMs, headers));
        }
        else if (plan.EmitsOnClose)
        {
            OnWithheld(key, change.New.HasValue, headers);
        }
    }

    /// <summary>Called for each update of a table that emits only final results.</summary>
    protected virtual void OnWithheld(TKey key, bool exists, RecordHeader[] headers)
    {
    }

    private void Flush(TKey key, Maybe<TValue> newValue, Maybe<TValue> oldValue, long timestampMs, RecordHeader[]? headers) =>
        Forward(new(key, new TableChange<TValue>(newValue, oldValue), timestampMs, headers));
}

internal sealed class TableSourceProcessor<TKey, TValue>(TablePlan<TKey, TValue> plan) : TableProcessor<TKey, TValue, TKey, TValue>(plan)
{
    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        if (record.HasKey)
        {
            Update(record.Key, new(record.MaybeValue), record.TimestampMs, record.Headers);
        }
        else
        {
            Context.Host.RecordDropped(Context.Name, DropReason.NullKey);
        }
    }
}

/// <summary>Filters, maps or transforms a table's rows.</summary>
/// <param name="omitEmptyChanges">Whether to omit a change that is known to be null before and after.</param>
internal sealed class TableMapProcessor<TKey, TValue, TResult>(
    TablePlan<TKey, TResult> plan, Func<ProcessorContext, Func<TKey, Maybe<TValue>, Maybe<TResult>>> createMap, bool omitEmptyChanges)
    : TableProcessor<TKey, TableChange<TValue>, TKey, TResult>(plan)
{
    private Func<TKey, Maybe<TValue>, Maybe<TResult>> map = null!;

    public override void Initialize()
    {
        base.Initialize();
        map = createMap(Context);
    }

    public override void Process(in StreamRecord<TKey, TableChange<TValue>> record)
    {
        var value = map(record.Key, record.Value.New);
        var old = Plan.SendsOldValues && Rows is null ? map(record.Key, record.Value.Old) : default;
        if (omitEmptyChanges && Plan.SendsOldValues && !value.HasValue && !(Rows?.Get(record.Key).Exists ?? old.HasValue))
        {
            return;
        }

        Update(record.Key, new(value, old, record.Value.IsSuperseded), record.TimestampMs, record.Headers);
    }
}

/// <summary>Splits a row's change into a subtraction from its old group and an addition to its new group.</summary>
internal sealed class TableRegroupProcessor<TKey, TValue, TGroup, TResult>(Func<TKey, TValue, (TGroup? Key, TResult? Value)> selector)
    : StreamProcessor<TKey, TableChange<TValue>, TGroup, TableChange<TResult>>
{
    public override void Process(in StreamRecord<TKey, TableChange<TValue>> record)
    {
        if (record.Value.IsSuperseded)
        {
            return;
        }

        var (newGroup, added) = Select(record.Key, record.Value.New);
        var (oldGroup, removed) = Select(record.Key, record.Value.Old);
        var isSameGroup = added.HasValue && removed.HasValue && EqualityComparer<TGroup>.Default.Equals(newGroup, oldGroup);
        if (removed.HasValue && !isSameGroup)
        {
            Forward(record.WithKey(oldGroup).WithValue(new TableChange<TResult>(default, removed)));
        }

        if (added.HasValue)
        {
            Forward(record.WithKey(newGroup).WithValue(new TableChange<TResult>(added, isSameGroup ? removed : default)));
        }
    }

    private (TGroup?, Maybe<TResult>) Select(TKey key, Maybe<TValue> row) =>
        row.HasValue && selector(key, row.Value) is ({ } group, var value) ? (group, new Maybe<TResult>(value)) : default;
}
