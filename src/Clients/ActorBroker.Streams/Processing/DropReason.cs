namespace ActorBroker.Streams;

/// <summary>Why an operator or a store dropped a record.</summary>
internal enum DropReason
{
    NullKey,
    NullValue,
    NullForeignKey,
    NegativeTimestamp,
    WindowClosed,
    Expired,
    Superseded,
}
