using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Single sign-on for the console with OpenID Connect (docs/operations/single-sign-on.md).</summary>
internal sealed record OidcOptions
{
    /// <summary>
    /// The provider's issuer URL, such as <c>https://login.example.com/realms/staff</c>. null disables single sign-on.
    /// </summary>
    [NodeSetting("issuer")]
    public string? Issuer { get; init; }

    /// <summary>The console's client id at the provider.</summary>
    [NodeSetting("client-id")]
    public string? ClientId { get; init; }

    /// <summary>The client secret; null for a public client.</summary>
    [NodeSetting("client-secret")]
    public Secret? ClientSecret { get; init; }

    /// <summary>
    /// The console's URL in the browser, such as <c>https://kafka.example.com</c>. The redirect URI is this URL followed by
    /// /api/v1/sso/callback. null uses the Host and X-Forwarded-Proto headers of the request.
    /// </summary>
    [NodeSetting("public-url")]
    public string? PublicUrl { get; init; }

    /// <summary>The requested scopes, which must include openid. Some providers issue a refresh token only for offline_access.</summary>
    [NodeSetting("scopes")]
    public IReadOnlyList<string> Scopes { get; init; } = ["openid", "profile", "email"];

    /// <summary>The claim that contains the user name, such as email. Choose a claim that users cannot change.</summary>
    [NodeSetting("user-claim")]
    public string UserClaim { get; init; } = "sub";

    /// <summary>A prefix for user names, which separates them from the cluster's own users. With sso-, alice is User:sso-alice.</summary>
    [NodeSetting("user-prefix")]
    public string? UserPrefix { get; init; }

    /// <summary>
    /// The claim that lists the user's groups, or a path such as realm_access.roles. ACLs for Group:NAME apply to the group's members.
    /// </summary>
    [NodeSetting("groups-claim")]
    public string GroupsClaim { get; init; } = "groups";

    /// <summary>
    /// Whether a user whose name is in authorizer.super-users can log in through the provider. Groups in that list are not affected.
    /// </summary>
    [NodeSetting("allow-super-users")]
    public bool AllowSuperUsers { get; init; }

    /// <summary>Whether logging out also ends the session at the provider, if the provider supports it.</summary>
    [NodeSetting("provider-logout")]
    public bool ProviderLogout { get; init; } = true;

    /// <summary>A PEM file with the provider's CAs. With null, the operating system's CAs are trusted.</summary>
    [NodeSetting("ca-file", IsPath = true)]
    public string? CaFile { get; init; }

    /// <summary>The timeout of each request to the provider.</summary>
    [NodeSetting("timeout", Min = 100, Max = 300_000)]
    public int TimeoutMs { get; init; } = 10_000;
}
