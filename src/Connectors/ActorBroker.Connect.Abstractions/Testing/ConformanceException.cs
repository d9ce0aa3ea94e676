namespace ActorBroker.Connect.Testing;

/// <summary>A connector failed a conformance check.</summary>
/// <param name="message">The rule that the connector broke, and the evidence.</param>
/// <param name="innerException">The connector's own exception, if any.</param>
public sealed class ConformanceException(string message, Exception? innerException = null) : Exception(message, innerException);
