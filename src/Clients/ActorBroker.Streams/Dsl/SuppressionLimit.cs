namespace ActorBroker.Streams;

/// <summary>Bounds the buffer of a suppression in each task.</summary>
public sealed record SuppressionLimit
{
    /// <summary>Gets the maximum number of buffered keys. The default is no limit.</summary>
    public long? MaxRecords { get; init; }

    /// <summary>Gets the maximum serialized size of the buffered keys, values and headers. The default is no limit.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>Gets whether a full buffer emits its oldest entries. By default, it fails the task.</summary>
    public bool EmitEarly { get; init; }
}
