namespace ActorBroker.Testing;

/// <summary>Something that a test expects of a cluster is not so; the message says what is there instead.</summary>
public sealed class KafkaExpectationException(string message) : Exception(message);
