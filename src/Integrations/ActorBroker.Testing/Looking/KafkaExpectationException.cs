namespace ActorBroker.Testing;

/// <summary>A test's expectation about the cluster was not met. The message describes the actual state.</summary>
public sealed class KafkaExpectationException(string message) : Exception(message);
