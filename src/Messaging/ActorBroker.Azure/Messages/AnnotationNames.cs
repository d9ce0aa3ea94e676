using ActorBroker.Azure.Wire;

namespace ActorBroker.Azure.Messages;

/// <summary>The keys of the annotations that the server reads or writes.</summary>
internal static class AnnotationNames
{
    public static ReadOnlySpan<byte> PartitionKey => "x-opt-partition-key"u8;

    public static ReadOnlySpan<byte> ScheduledTime => "x-opt-scheduled-enqueue-time"u8;

    public static ReadOnlySpan<byte> Sequence => "x-opt-sequence-number"u8;

    public static ReadOnlySpan<byte> EnqueuedSequence => "x-opt-enqueue-sequence-number"u8;

    public static ReadOnlySpan<byte> EnqueuedTime => "x-opt-enqueued-time"u8;

    public static ReadOnlySpan<byte> Offset => "x-opt-offset"u8;

    public static ReadOnlySpan<byte> LockedUntil => "x-opt-locked-until"u8;

    public static ReadOnlySpan<byte> LockToken => "x-opt-lock-token"u8;

    public static ReadOnlySpan<byte> State => "x-opt-message-state"u8;

    public static ReadOnlySpan<byte> DeadLetterSource => "x-opt-deadletter-source"u8;

    public static ReadOnlySpan<byte> OmittedCount => "x-omitted-headers"u8;

    /// <summary>Returns whether only the server sets an annotation. A client that sends a received message again still has it.</summary>
    public static bool IsServers(EncodedValue key) => key.Is(Sequence) || key.Is(EnqueuedSequence) || key.Is(EnqueuedTime) || key.Is(Offset)
        || key.Is(LockedUntil) || key.Is(LockToken) || key.Is(State) || key.Is(DeadLetterSource);
}
