using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Logins;

/// <summary>What there is to say about logins that is not about one connection. Ids: 1320.</summary>
internal static partial class LoginTrace
{
    [LoggerMessage(1320, LogLevel.Warning, "the keys of the issuer of tokens cannot be read from {Source}: {Reason}; {Count} keys are known from before (sasl.oauthbearer.jwks.endpoint.url)")]
    public static partial void KeysUnreadable(ILogger logger, Uri source, string reason, int count);
}
