namespace ActorBroker.Connect;

/// <summary>A value does not match its schema, or cannot be converted or transformed. It is not retried.</summary>
public sealed class ConnectDataException(string message, Exception? innerException = null) : Exception(message, innerException);
