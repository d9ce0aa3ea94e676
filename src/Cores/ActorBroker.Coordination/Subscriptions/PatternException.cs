namespace ActorBroker.Coordination.Subscriptions;

/// <summary>A regular expression is none of RE2's, or too large.</summary>
internal sealed class PatternException(string message) : Exception(message);
