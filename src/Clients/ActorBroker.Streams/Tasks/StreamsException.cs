namespace ActorBroker.Streams;

/// <summary>A stream processing application cannot start or continue.</summary>
public class StreamsException(string message, Exception? inner = null) : Exception(message, inner);
