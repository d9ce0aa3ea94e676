using System.Text;
using ActorBroker.Model.Security;
using ActorBroker.Model.Text;

namespace ActorBroker.Client;

/// <summary>The settings of OAUTHBEARER, by the names of the Java client and of librdkafka.</summary>
internal static class OAuthProperties
{
    private const string Jaas = "sasl.jaas.config";
    private const string Endpoint = "sasl.oauthbearer.token.endpoint.url";
    private const string ClientId = "sasl.oauthbearer.client.credentials.client.id";
    private const string ClientSecret = "sasl.oauthbearer.client.credentials.client.secret";
    private const string Scope = "sasl.oauthbearer.scope";
    private const string Handler = "sasl.login.callback.handler.class";
    private const string ExtensionList = "sasl.oauthbearer.extensions";
    private const string Config = "sasl.oauthbearer.config";
    private const string UnsecuredSubject = "unsecuredLoginStringClaim_sub";
    private const string UseCallback = "Pass a token callback to FromOAuthProperties.";

    private static readonly string[] ExtensionPrefixes = ["extension_", "unsecuredLoginExtension_"];

    public static ClientSasl Bind(PropertyValues values, JaasEntry? login)
    {
        SaslProperties.Allow(values, login, ["clientId", "clientSecret", "scope", UnsecuredSubject], ExtensionPrefixes);
        var config = new Dictionary<string, string>();
        foreach (var word in (values.Text(Config) ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var pair = word.Split('=', 2);
            config[pair[0]] = pair.ElementAtOrDefault(1) ?? "";
        }

        var token = values.OAuthToken ?? Token(values, login, config);
        if (config.Keys.Any(static name => ExtensionOf(name) is null))
        {
            values.Warn(Config, "has entries without effect. Only extension_NAME, and principal for an unsecured token, are used.");
        }

        var extensions = new Dictionary<string, string>();
        Add(Jaas, Prefixed(login?.Options));
        Add(Config, Prefixed(config));
        Add(ExtensionList, Listed(values));
        return new ClientSasl { Mechanism = "OAUTHBEARER", Token = token, Extensions = extensions.Count == 0 ? null : extensions };

        void Add(string property, IEnumerable<(string Name, string Value)> pairs)
        {
            foreach (var (name, value) in pairs)
            {
                extensions[name] = ClientSasl.ErrorOfExtension(name, value) is { } error ? throw values.Wrong(property, error) : value;
            }
        }
    }

    private static string? ExtensionOf(string option) =>
        Array.Find(ExtensionPrefixes, prefix => option.StartsWith(prefix, StringComparison.Ordinal)) is { } found
            ? option[found.Length..]
            : null;

    private static IEnumerable<(string Name, string Value)> Prefixed(IReadOnlyDictionary<string, string>? options) =>
        options?.Where(static option => ExtensionOf(option.Key) is not null)
            .Select(static option => (ExtensionOf(option.Key)!, option.Value)) ?? [];

    /// <summary>Splits librdkafka's list, in which a backslash escapes a comma.</summary>
    private static IEnumerable<(string Name, string Value)> Listed(PropertyValues values)
    {
        var text = values.Text(ExtensionList) ?? "";
        var entry = new StringBuilder();
        for (var i = 0; i <= text.Length; i++)
        {
            if (i < text.Length && text[i] != ',')
            {
                entry.Append(text[i] == '\\' && i + 1 < text.Length ? text[++i] : text[i]);
                continue;
            }

            var pair = entry.ToString().Split('=', 2, StringSplitOptions.TrimEntries);
            entry.Clear();
            if (pair is not [""])
            {
                yield return pair is [var name, var value]
                    ? (name, value)
                    : throw values.Wrong(ExtensionList, @"must be a list of name=value pairs. Write a comma in a value as \,.");
            }
        }
    }

    /// <param name="config">The entries of librdkafka's free-form setting. Those that are used are removed.</param>
    private static Func<CancellationToken, ValueTask<string>> Token(
        PropertyValues values, JaasEntry? login, Dictionary<string, string> config)
    {
        if (values.Text(Handler) is { } handler && !handler.EndsWith(".OAuthBearerLoginCallbackHandler", StringComparison.Ordinal))
        {
            throw values.Wrong(Handler, "names a Java class that cannot be used here; the token comes from " + Endpoint + ".");
        }

        RequireOnly(values, "sasl.oauthbearer.grant.type", "client_credentials");
        RequireOnly(values, "sasl.oauthbearer.metadata.authentication.type", "none");
        var isOidc = values.OneOf("sasl.oauthbearer.method", false, ("default", false), ("oidc", true));
        if (values.Text(Endpoint) is not { } address)
        {
            var subject = values.Flag("enable.sasl.oauthbearer.unsecure.jwt", otherwise: false) && config.Remove("principal", out var name)
                ? name
                : login?.Find(UnsecuredSubject);
            return subject is not null && !isOidc
                ? _ => ValueTask.FromResult(UnsecuredToken.For(subject, TimeProvider.System))
                : throw values.Wrong("sasl.mechanism", $"needs {Endpoint}.");
        }

        if (!Uri.TryCreate(address, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https" or "file"))
        {
            throw values.Wrong(Endpoint, "must be an https:, http: or file: URL.");
        }

        if (url.IsFile)
        {
            return async cancellation => (await Task.Run(() => TextInput.ReadText(url.LocalPath), cancellation)).Trim();
        }

        var id = values.Text(ClientId) ?? login?.Find("clientId") ?? throw values.Wrong(Endpoint, $"needs {ClientId}.");
        var secret = values.Text(ClientSecret) ?? login?.Find("clientSecret") ?? throw values.Wrong(Endpoint, $"needs {ClientSecret}.");
        var endpoint = new OAuthTokenEndpoint(url, id, secret, values.Text(Scope) ?? login?.Find("scope"))
        {
            TrustStore = TlsProperties.TrustStore(values, "https.ca.location", "https.ca.pem"),
        };
        return endpoint.GetTokenAsync;
    }

    private static void RequireOnly(PropertyValues values, string name, string supported)
    {
        if (values.Text(name) is { } text && !PropertyValues.Matches(supported, text))
        {
            throw values.Wrong(name, $"supports only {supported}. {UseCallback}");
        }
    }
}
