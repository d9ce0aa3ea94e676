namespace ActorBroker.Queues.Filters;

/// <summary>A rule is invalid, or cannot be evaluated for a message. <see cref="RuleEvaluator"/> converts it for its callers.</summary>
internal sealed class RuleException(string message) : Exception(message);
