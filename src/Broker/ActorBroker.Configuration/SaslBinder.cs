using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings of logins, below <c>sasl</c>.</summary>
internal static class SaslBinder
{
    private const string Plain = "PLAIN";
    private const string OAuthBearer = "OAUTHBEARER";
    private const string EnabledMechanisms = "sasl.enabled-mechanisms";
    private const string PlainUsersKey = "sasl.plain.users";
    private const string JaasKey = "sasl.plain.jaas-config";
    private const string JaasUser = "user_";
    private const string JwksUrl = "sasl.oauthbearer.jwks-url";

    private static readonly string[] Known = [Plain, "SCRAM-SHA-256", "SCRAM-SHA-512", OAuthBearer, "GSSAPI"];

    public static SaslOptions Bind(SettingsReader read)
    {
        var options = DeclaredOptions.ReadSasl(read);
        var bearer = options.OAuthBearer;
        options = options with
        {
            EnabledMechanisms = Mechanisms(read, options.EnabledMechanisms),
            SessionMaxMsByMechanism = SessionsOfMechanisms(read),
            PlainUsers = PlainUsers(read),
            OAuthBearer = bearer with
            {
                JwksUrl = Url(read, bearer.JwksUrl),
                SubClaim = bearer.SubClaim.Length > 0 ? bearer.SubClaim : new OAuthBearerOptions().SubClaim,
            },
            Kerberos = KerberosBinder.Bind(read, options.Kerberos),
        };
        if (options.EnabledMechanisms.Contains(Plain) && options.PlainUsers.Count == 0 && !AzureKeysBinder.HasKeys(read))
        {
            read.Add(PlainUsersKey, $"{Plain} is enabled but has no users; add users here, or remove it from {EnabledMechanisms}.");
        }

        if (options.EnabledMechanisms.Contains(OAuthBearer) && options.OAuthBearer is { JwksUrl: null, AllowsUnsecured: false })
        {
            read.Add(JwksUrl, $"{OAuthBearer} is enabled but cannot verify tokens; set the URL of the issuer's public keys.");
        }

        return options;
    }

    /// <summary>Names and passwords, each <c>name:password</c>. Problems do not show what stands there.</summary>
    public static Dictionary<string, Secret> Users(SettingsReader read, string key)
    {
        var users = new Dictionary<string, Secret>();
        foreach (var user in read.List(key))
        {
            var colon = user.IndexOf(':');
            if (colon <= 0 || colon == user.Length - 1)
            {
                read.Add(key, $"expected name:password in entry {users.Count + 1}.");
            }
            else if (!users.TryAdd(user[..colon], new Secret(user[(colon + 1)..])))
            {
                read.Add(key, $"the user {user[..colon]} is listed twice.");
            }
        }

        return users;
    }

    private static IReadOnlyList<string> Mechanisms(SettingsReader read, IReadOnlyList<string> names)
    {
        var mechanisms = names.Select(static name => name.ToUpperInvariant()).Distinct().ToArray();
        if (mechanisms.Length == 0 || mechanisms.Except(Known).Any())
        {
            read.Add(EnabledMechanisms, $"expected one or more of {string.Join(", ", Known)}, found \"{string.Join(", ", mechanisms)}\".");
        }

        return mechanisms;
    }

    private static Dictionary<string, long> SessionsOfMechanisms(SettingsReader read)
    {
        var sessions = new Dictionary<string, long>();
        foreach (var mechanism in Known)
        {
            if (read.OptionalNumber($"sasl.{(mechanism == "GSSAPI" ? "kerberos" : mechanism.ToLowerInvariant())}.session-max") is { } ms)
            {
                sessions.Add(mechanism, ms);
            }
        }

        return sessions;
    }

    private static Dictionary<string, Secret> PlainUsers(SettingsReader read)
    {
        var users = Users(read, PlainUsersKey);
        try
        {
            foreach (var (name, value) in read.OptionalText(JaasKey) is { } text ? JaasEntry.Parse(text).Options : new Dictionary<string, string>())
            {
                // The others are what Kafka's brokers log in with themselves.
                if (name.StartsWith(JaasUser, StringComparison.Ordinal))
                {
                    users[name[JaasUser.Length..]] = new Secret(value);
                }
            }
        }
        catch (FormatException error)
        {
            read.Add(JaasKey, error.Message);
        }

        return users;
    }

    private static string? Url(SettingsReader read, string? text)
    {
        if (text is null)
        {
            return null;
        }

        if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" or "file")
        {
            if (url is { Scheme: "http", IsLoopback: false })
            {
                read.Warn(JwksUrl, "an attacker who can modify the HTTP response can authenticate as any user; use https.");
            }

            return text;
        }

        read.Add(JwksUrl, $"expected a URL that starts with https:, http: or file:, found \"{text}\".");
        return null;
    }
}
