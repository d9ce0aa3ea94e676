namespace ActorBroker.Streams;

/// <summary>How a topic is read.</summary>
/// <param name="KeySerde">The serde of the keys. The default is selected by type.</param>
/// <param name="ValueSerde">The serde of the values. The default is selected by type.</param>
public sealed record Consumed<TKey, TValue>(Serde<TKey>? KeySerde = null, Serde<TValue>? ValueSerde = null)
{
    /// <summary>
    /// Gets the function that returns a record's event time in Unix milliseconds. A negative result drops the record.
    /// The default is the record's timestamp.
    /// </summary>
    public Func<StreamRecord<TKey, TValue>, long>? TimestampExtractor { get; init; }
}
