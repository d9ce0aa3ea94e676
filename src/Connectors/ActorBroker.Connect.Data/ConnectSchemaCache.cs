namespace ActorBroker.Connect.Data;

/// <summary>Caches what is derived from a schema, and starts over when it is full. Not thread-safe.</summary>
internal sealed class ConnectSchemaCache<T>(Func<ConnectSchema, T> create, int capacity = 1000)
{
    private readonly Dictionary<ConnectSchema, (ConnectSchema? Schema, T Value)> entries = [];
    private (ConnectSchema? Schema, T Value) last;

    public T Get(ConnectSchema schema) => ReferenceEquals(schema, last.Schema) ? last.Value : Load(schema);

    private T Load(ConnectSchema schema)
    {
        var isCached = entries.TryGetValue(schema, out var entry);
        last = (schema, isCached ? entry.Value : create(schema));
        if (!ReferenceEquals(entry.Schema, schema))
        {
            // The newest of several equal instances becomes the key, so that later lookups only compare references.
            if (!entries.Remove(schema) && entries.Count >= capacity)
            {
                entries.Clear();
            }

            entries.Add(schema, last);
        }

        return last.Value;
    }
}
