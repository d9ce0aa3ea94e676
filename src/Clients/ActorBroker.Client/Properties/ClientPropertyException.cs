namespace ActorBroker.Client;

/// <summary>A setting under one of Kafka's names is unknown, or its value cannot be used. The message has no values that may be secrets.</summary>
public sealed class ClientPropertyException(string property, string problem, Exception? inner = null) : ArgumentException($"{property} {problem}", inner)
{
    /// <summary>The name, as it was given.</summary>
    public string Property => property;

    /// <summary>What is wrong, as the rest of a sentence that begins with the name.</summary>
    public string Problem => problem;
}
