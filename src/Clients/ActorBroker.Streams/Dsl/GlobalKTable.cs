namespace ActorBroker.Streams;

/// <summary>A table that every instance holds completely. It is loaded before processing starts.</summary>
public sealed class GlobalKTable<TKey, TValue>
{
    internal GlobalKTable(GraphBuilder graph, string storeName) => (Graph, StoreName) = (graph, storeName);

    /// <summary>Gets the name of the table's store.</summary>
    public string StoreName { get; }

    internal GraphBuilder Graph { get; }

    internal RowLookup<TKey, TValue> OpenLookup(ProcessorContext context)
    {
        var store = context.GetGlobalStore<TKey, TValue>(StoreName);
        return (key, _) => store.TryGet(key, out var value, out var timestampMs) ? new(new(value), timestampMs) : default;
    }
}
