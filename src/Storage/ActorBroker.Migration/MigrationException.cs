namespace ActorBroker.Migration;

/// <summary>Directories cannot be moved as they are. The message says why and what to do; nothing was changed.</summary>
public sealed class MigrationException(string message, Exception? inner = null) : Exception(message, inner);
