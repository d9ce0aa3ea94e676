namespace ActorBroker.Streams;

/// <summary>A value or Kafka's null, for reference types and value types alike. The default is null.</summary>
internal readonly struct Maybe<T>(T? value, bool isPresent = true)
{
    public T Value { get; } = value!;

    public bool HasValue { get; } = isPresent && value is not null;
}
