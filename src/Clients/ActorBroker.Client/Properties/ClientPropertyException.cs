namespace ActorBroker.Client;

/// <summary>
/// A client property is unknown or has an invalid value. The message omits values that may be secrets.
/// </summary>
public sealed class ClientPropertyException(string property, string problem, Exception? inner = null) : ArgumentException($"{property} {problem}", inner)
{
    /// <summary>Gets the property name as it was specified.</summary>
    public string Property => property;

    /// <summary>Gets the error description, which follows the property name in the message.</summary>
    public string Problem => problem;
}
