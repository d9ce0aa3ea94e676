namespace ActorBroker.Sasl;

/// <summary>Somebody cannot log in, or let others log in: settings do not fit the mechanism, or the server's answers are not in order. The message is for people.</summary>
/// <param name="isTransient">Whether the same may succeed later.</param>
public sealed class SaslException(string message, bool isTransient = false) : Exception(message)
{
    public bool IsTransient { get; } = isTransient;
}
