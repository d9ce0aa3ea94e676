using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Logins;

/// <summary>What there is to say about logins that is not about one connection. Ids: 1320.</summary>
internal static partial class LoginTrace
{
    [LoggerMessage(1320, LogLevel.Warning,
        "failed to read the token issuer's keys from {Source}: {Reason}; {Count} keys remain cached (sasl.oauthbearer.jwks.endpoint.url)")]
    public static partial void KeysUnreadable(ILogger logger, Uri source, string reason, int count);
}
