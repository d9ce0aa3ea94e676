using ActorBroker.Client.Serdes;

namespace ActorBroker.Streams;

/// <summary>Uses the schema registry's Avro, Protobuf and JSON Schema serdes in topologies.</summary>
public static class SchemaSerdeExtensions
{
    /// <summary>
    /// Returns a serde for sources, sinks and stores. The topology decides whether it handles keys or values, so
    /// <see cref="SerdeOptions.IsKey"/> is not needed. While the registry is unavailable, processing is retried.
    /// </summary>
    public static Serde<T> AsStreamSerde<T>(this SchemaSerde<T> serde) =>
        new SchemaStreamSerde<T>(serde ?? throw new ArgumentNullException(nameof(serde)));

    /// <summary>Registers a schema registry serde for all keys and values of type <typeparamref name="T"/>.</summary>
    /// <exception cref="InvalidOperationException">An operator already uses the type's previous serde.</exception>
    public static SerdeRegistry Add<T>(this SerdeRegistry serdes, SchemaSerde<T> serde)
    {
        ArgumentNullException.ThrowIfNull(serdes);
        return serdes.Add(serde.AsStreamSerde());
    }
}
