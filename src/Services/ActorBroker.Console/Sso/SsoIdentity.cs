using System.Text.Json;
using ActorBroker.Model.Access;
using ActorBroker.Model.Options;

namespace ActorBroker.WebConsole.Sso;

/// <summary>The Kafka principal and the groups of a user of the identity provider.</summary>
internal sealed record SsoIdentity(string Principal, PrincipalGroups Groups)
{
    private const int MaxNameLength = 255;

    /// <summary>Maps claims to an identity.</summary>
    /// <param name="sources">The ID token's claims and the UserInfo response, in order of precedence.</param>
    /// <exception cref="SsoException">The claims do not name an acceptable user, or the groups are invalid.</exception>
    public static SsoIdentity From(IReadOnlyList<JsonElement> sources, OidcOptions options, IReadOnlyList<string> superUsers)
    {
        var principal = $"User:{options.UserPrefix}{NameOf(sources, options.UserClaim)}";
        if (principal is Caller.Anonymous or "User:*")
        {
            throw new SsoException($"{principal} is a reserved name");
        }

        if (!options.AllowSuperUsers && superUsers.Contains(principal))
        {
            throw new SsoException(
                $"{principal} is a super user of the cluster. Set console.oidc.user-prefix if this is a different person, or else "
                + "console.oidc.allow-super-users");
        }

        try
        {
            var groups = sources.Select(claims => TokenClaims.FindGroups(claims, options.GroupsClaim)).OfType<PrincipalGroups>();
            return new SsoIdentity(principal, groups.FirstOrDefault() ?? PrincipalGroups.None);
        }
        catch (FormatException error)
        {
            throw new SsoException(error.Message, error);
        }
    }

    private static string NameOf(IReadOnlyList<JsonElement> sources, string claim)
    {
        if (sources.Select(claims => TokenClaims.Find(claims, claim)).FirstOrDefault(static found => found is not null) is not { } value)
        {
            var sent = sources.SelectMany(static claims => claims.EnumerateObject()).Select(static one => one.Name).Distinct();
            throw new SsoException(
                $"the provider did not send the claim {claim}. Check console.oidc.user-claim and console.oidc.scopes. "
                + $"It sent {string.Join(", ", sent)}");
        }

        var name = value.ValueKind is JsonValueKind.String or JsonValueKind.Number ? value.ToString() : "";
        if (name.Length is 0 or > MaxNameLength || name.Trim() != name || name.Any(char.IsControl))
        {
            throw new SsoException(
                $"the claim {claim} is not a valid user name. It must have 1 to {MaxNameLength} characters, no control characters "
                + "and no leading or trailing spaces");
        }

        // Some providers send the flag as a string.
        var isUnverified = sources.Any(static claims => TokenClaims.Find(claims, "email_verified")?.ToString() is "False" or "false");
        return claim == "email" && isUnverified ? throw new SsoException($"the provider has not verified the email address {name}") : name;
    }
}
