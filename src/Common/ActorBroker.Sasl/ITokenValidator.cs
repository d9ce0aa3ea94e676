namespace ActorBroker.Sasl;

/// <summary>Whether a token is good.</summary>
/// <param name="Identity">Whom it stands for; null when it is refused.</param>
/// <param name="Refusal">Why it is refused, for the log.</param>
public sealed record TokenVerdict(SaslIdentity? Identity, string? Refusal = null);

/// <summary>Decides about tokens of OAUTHBEARER.</summary>
public interface ITokenValidator
{
    /// <summary>May take time where the issuer has to be asked for its keys.</summary>
    ValueTask<TokenVerdict> ValidateAsync(string token, CancellationToken cancellation);
}
