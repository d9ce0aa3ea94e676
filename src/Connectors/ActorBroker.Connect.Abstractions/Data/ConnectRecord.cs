namespace ActorBroker.Connect;

/// <summary>A record between a connector and its converters. Transforms return changed copies, using <c>with</c>.</summary>
public sealed record ConnectRecord
{
    /// <summary>Gets the topic.</summary>
    public required string Topic { get; init; }

    /// <summary>Gets the partition. In a source record, null lets the producer choose.</summary>
    public int? Partition { get; init; }

    /// <summary>Gets the milliseconds since 1970-01-01 UTC. In a source record, null means the time of sending.</summary>
    public long? Timestamp { get; init; }

    /// <summary>Gets the key. The default is no key.</summary>
    public ConnectData Key { get; init; }

    /// <summary>Gets the value. The default is a tombstone.</summary>
    public ConnectData Value { get; init; }

    /// <summary>Gets the headers in order. Names may repeat.</summary>
    public IReadOnlyList<ConnectHeader> Headers { get; init; } = [];

    /// <summary>Gets the Kafka offset of a sink record, or null for a source record.</summary>
    public long? Offset { get; init; }

    /// <summary>Gets whether the value is a whole document, so that a field which it lacks has been removed.</summary>
    internal bool IsWholeRow { get; init; }
}

/// <summary>A key, value or header value with its schema. <see cref="ConnectType"/> lists the CLR types of values.</summary>
/// <param name="Schema">The schema, or null for schemaless data.</param>
/// <param name="Value">The value. It must not be modified once it is in a record.</param>
public readonly record struct ConnectData(ConnectSchema? Schema, object? Value)
{
    /// <summary>Creates a required string, or schemaless null.</summary>
    public static implicit operator ConnectData(string? value) => value is null ? default : new(ConnectSchema.String, value);

    /// <summary>Creates a struct with its schema, or schemaless null.</summary>
    public static implicit operator ConnectData(ConnectStruct? value) => new(value?.Schema, value);
}

/// <summary>A header of a record.</summary>
public readonly record struct ConnectHeader(string Name, ConnectData Data);
