namespace ActorBroker.Streams;

/// <summary>A service that a serde needs is unavailable. The record is not at fault, so the thread resumes from its last commit.</summary>
internal sealed class SerdeUnavailableException(Exception cause) : StreamsException(cause.Message, cause);
