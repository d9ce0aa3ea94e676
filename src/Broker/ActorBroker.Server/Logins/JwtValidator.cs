using System.Text.Json;
using ActorBroker.Model.Access;
using ActorBroker.Model.Options;
using ActorBroker.Sasl;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Server.Logins;

/// <summary>Decides about JSON Web Tokens (RFC 7519): signature, issuer, audience and times.</summary>
internal sealed class JwtValidator : ITokenValidator, IDisposable
{
    /// <summary>Longer ones are no tokens but work.</summary>
    private const int LongestToken = 64 * 1024;

    /// <summary>Keys that are published cannot be secrets, so signatures by shared secrets are not among them.</summary>
    private static readonly string[] Algorithms =
    [
        SecurityAlgorithms.RsaSha256, SecurityAlgorithms.RsaSha384, SecurityAlgorithms.RsaSha512, SecurityAlgorithms.RsaSsaPssSha256, SecurityAlgorithms.RsaSsaPssSha384,
        SecurityAlgorithms.RsaSsaPssSha512, SecurityAlgorithms.EcdsaSha256, SecurityAlgorithms.EcdsaSha384, SecurityAlgorithms.EcdsaSha512,
    ];

    private readonly JsonWebTokenHandler handler = new() { MaximumTokenSizeInBytes = LongestToken };
    private readonly OAuthBearerOptions options;
    private readonly TimeProvider time;
    private readonly IssuerKeys? keys;

    public JwtValidator(OAuthBearerOptions options, ILogger log, TimeProvider time)
    {
        this.options = options;
        this.time = time;
        keys = options.JwksUrl is { } url ? new IssuerKeys(new Uri(url), options, log, time) : null;
    }

    public async ValueTask<TokenVerdict> ValidateAsync(string token, CancellationToken cancellation)
    {
        JsonWebToken read;
        try
        {
            read = token.Length <= LongestToken ? handler.ReadJsonWebToken(token) : throw new SecurityTokenMalformedException("it is too long");
        }
        catch (Exception error) when (error is ArgumentException or SecurityTokenException)
        {
            return Refuse("it is not a JSON Web Token");
        }

        if (keys is null || IsUnsigned(read))
        {
            return IsUnsigned(read) && options.AllowsUnsecured
                ? Judge(read)
                : Refuse(keys is null ? "no keys are configured to verify it" : "it has no signature");
        }

        var rules = RulesFor(await keys.GetAsync(read.Kid, cancellation).ConfigureAwait(false));
        var result = await handler.ValidateTokenAsync(read, rules).ConfigureAwait(false);
        return result.IsValid ? Judge(read) : Refuse(result.Exception?.GetType().Name ?? "it is invalid");
    }

    public void Dispose() => keys?.Dispose();

    private static bool IsUnsigned(JsonWebToken token) => token.Alg.Length == 0 || token.Alg.Equals(SecurityAlgorithms.None, StringComparison.OrdinalIgnoreCase);

    private static TokenVerdict Refuse(string reason) => new(null, $"the token was rejected: {reason}");

    /// <summary>The signature; what else there is, <see cref="Judge"/> looks at, for unsigned tokens too.</summary>
    private static TokenValidationParameters RulesFor(IReadOnlyList<SecurityKey> keys) => new()
    {
        IssuerSigningKeys = keys,
        ValidAlgorithms = Algorithms,
        RequireSignedTokens = true,
        ValidateIssuer = false,
        ValidateAudience = false,
        ValidateLifetime = false,
    };

    private TokenVerdict Judge(JsonWebToken token)
    {
        var now = time.GetUtcNow().UtcDateTime;
        var skew = TimeSpan.FromMilliseconds(options.ClockSkewMs);
        if (!token.TryGetPayloadValue<long>(JwtRegisteredClaimNames.Exp, out _) || !token.TryGetPayloadValue<long>(JwtRegisteredClaimNames.Iat, out _))
        {
            return Refuse("its issue time or expiration time is missing");
        }

        // The other way round a token that is good from the beginning of time, or for ever, would be out of range.
        if (token.ValidTo <= now - skew)
        {
            return Refuse($"it expired at {token.ValidTo:u}");
        }

        if (token.ValidFrom > now + skew || token.IssuedAt > now + skew)
        {
            return Refuse("it is not valid yet; check for clock skew");
        }

        if (options.ExpectedIssuer is { } issuer && token.Issuer != issuer)
        {
            return Refuse("its issuer does not match the expected issuer");
        }

        if (options.ExpectedAudience.Count > 0 && !options.ExpectedAudience.Intersect(token.Audiences).Any())
        {
            return Refuse("its audience does not match the expected audience");
        }

        // RFC 7519, 4.1.3: the issuer may have signed this token for another service.
        if (options is { ExpectedAudience.Count: 0, AllowsUnverifiedAudience: false } && !IsUnsigned(token) && token.Audiences.Any())
        {
            return Refuse("it has an audience, but the listener expects none; set sasl.oauthbearer.expected.audience");
        }

        // Kafka cuts off spaces. Where users choose their names, one could become another so.
        return token.TryGetPayloadValue<string>(options.SubClaim, out var user) && user is { Length: > 0 } && user.Trim().Length == user.Length
            ? AddGroups(new SaslIdentity(user, new DateTimeOffset(token.ValidTo, TimeSpan.Zero).ToUnixTimeMilliseconds()), token)
            : Refuse($"its claim {options.SubClaim} is missing, or starts or ends with a space");
    }

    private TokenVerdict AddGroups(SaslIdentity user, JsonWebToken token)
    {
        if (options.GroupsClaim is not { } claim)
        {
            return new TokenVerdict(user);
        }

        try
        {
            using var claims = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
            return new TokenVerdict(user with { Groups = TokenClaims.FindGroups(claims.RootElement, claim) ?? PrincipalGroups.None });
        }
        catch (Exception error) when (error is FormatException or JsonException or InvalidOperationException)
        {
            return Refuse(error.Message);
        }
    }
}
