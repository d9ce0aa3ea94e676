using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Checks the settings below <c>console.oidc</c>.</summary>
internal static class OidcBinder
{
    private const string Issuer = "console.oidc.issuer";

    public static void CheckTogether(BrokerOptions options, SettingsReader read)
    {
        var oidc = options.Console.Oidc;
        if (oidc.Issuer is null)
        {
            var defaults = new OidcOptions();
            if (oidc with { Scopes = defaults.Scopes } != defaults || !oidc.Scopes.SequenceEqual(defaults.Scopes))
            {
                read.Add(Issuer, "other console.oidc settings are set, so this one is required. Set it to the provider's issuer URL.");
            }

            return;
        }

        CheckProvider(oidc, read);
        if (!options.Console.Enabled)
        {
            read.Warn(Issuer, "has no effect, because console.enabled is false.");
        }
        else if (options.Node.Roles.HasFlag(NodeRoles.Broker))
        {
            CheckSecurity(options, read);
        }
    }

    private static void CheckProvider(OidcOptions oidc, SettingsReader read)
    {
        if (ParseUrl(oidc.Issuer) is not ({ Scheme: "https" } or { IsLoopback: true }))
        {
            read.Add(Issuer, "expected an https URL without credentials or a query. Only a provider on loopback can use http.");
        }
        else if (oidc.Issuer!.Contains("/.well-known/", StringComparison.Ordinal))
        {
            read.Add(Issuer, "expected the issuer, not its discovery document. Remove /.well-known/ and everything after it.");
        }

        if (oidc.PublicUrl is not null && ParseUrl(oidc.PublicUrl) is not { AbsolutePath: "/" })
        {
            read.Add("console.oidc.public-url", "expected a URL without a path, such as https://kafka.example.com.");
        }

        if (oidc.ClientId is null)
        {
            read.Add("console.oidc.client-id", "single sign-on requires the client id under which the provider knows the console.");
        }

        if (!oidc.Scopes.Contains("openid"))
        {
            read.Add("console.oidc.scopes", "expected a list that includes openid, such as [openid, profile, email].");
        }

        foreach (var (key, claim) in (ReadOnlySpan<(string, string)>)[("user-claim", oidc.UserClaim), ("groups-claim", oidc.GroupsClaim)])
        {
            if (claim.Length == 0)
            {
                read.Add($"console.oidc.{key}", "expected the name of a claim.");
            }
        }

        if (oidc.CaFile is { } file && !File.Exists(file))
        {
            read.Add("console.oidc.ca-file", $"the file {file} does not exist.");
        }
    }

    private static void CheckSecurity(BrokerOptions options, SettingsReader read)
    {
        var listener = options.Console.SelectListener(options.Listeners);
        if (ConsoleOptions.LoginMechanismsOf(listener).Length == 0 || listener.Tls?.ClientAuthentication == ClientAuthentication.Required)
        {
            read.Add(Issuer,
                "single sign-on requires a SASL listener that enables SCRAM, PLAIN or OAUTHBEARER and does not require client "
                + $"certificates, but the console uses {listener.Name}. Add such a listener, or select it in console.client-listener.");
        }

        if (!options.Authorizer.Enabled)
        {
            read.Add(Issuer, "without ACLs, every user of the provider would have full access. Set authorizer.type = standard.");
        }

        if (options.Cluster is { IsClustered: true, Cookie.Length: 0 } and not { Tls: not null, Encryption: >= PeerEncryption.Prefer })
        {
            read.Add(Issuer,
                "only an authenticated node can act for a user on other nodes. Set cluster.cookie or cluster.tls on all nodes.");
        }
    }

    private static Uri? ParseUrl(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
            ? url
            : null;
}
