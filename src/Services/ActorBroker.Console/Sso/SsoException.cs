namespace ActorBroker.WebConsole.Sso;

/// <summary>A failed login or renewal. The message is shown to the user, and never contains a token or the client secret.</summary>
internal sealed class SsoException(string reason, Exception? cause = null) : Exception(reason, cause)
{
    /// <summary>Gets whether the provider was unreachable or overloaded, so that a retry can succeed.</summary>
    public bool IsTransient { get; init; }
}
