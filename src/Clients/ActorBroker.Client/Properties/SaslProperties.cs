using ActorBroker.Model.Security;
using ActorBroker.Model.Text;

namespace ActorBroker.Client;

/// <summary>The settings whose names begin with <c>sasl.</c></summary>
internal static class SaslProperties
{
    private const string Jaas = "sasl.jaas.config";
    private const string Endpoint = "sasl.oauthbearer.token.endpoint.url";
    private const string ClientId = "sasl.oauthbearer.client.credentials.client.id";
    private const string ClientSecret = "sasl.oauthbearer.client.credentials.client.secret";
    private const string Scope = "sasl.oauthbearer.scope";
    private const string Handler = "sasl.login.callback.handler.class";

    public static ClientSasl Bind(PropertyValues values)
    {
        var mechanism = values.Text("sasl.mechanism") ?? (values.Text(Jaas)?.StartsWith(KerberosProperties.Module, StringComparison.Ordinal) == true ? "GSSAPI" : null) ?? throw values.Wrong("security.protocol", "needs sasl.mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.");
        var module = mechanism switch
        {
            "PLAIN" => "org.apache.kafka.common.security.plain.PlainLoginModule",
            "SCRAM-SHA-256" or "SCRAM-SHA-512" => "org.apache.kafka.common.security.scram.ScramLoginModule",
            "OAUTHBEARER" => "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
            "GSSAPI" => KerberosProperties.Module,
            _ => throw values.Wrong("sasl.mechanism",
                $"must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI, found \"{mechanism}\"."),
        };
        var login = values.Text(Jaas) is { } text ? values.Try(Jaas, () => JaasEntry.Parse(text)) : null;
        if (login is not null && login.Module != module)
        {
            throw values.Wrong(Jaas, $"names {login.Module}, but {mechanism} needs {module}.");
        }

        return mechanism == "OAUTHBEARER" ? new ClientSasl { Mechanism = mechanism, Token = Token(values, login) }
            : mechanism == "GSSAPI" ? KerberosProperties.Bind(values, login)
            : values.Text("sasl.username") is { } user ? new ClientSasl { Mechanism = mechanism, UserName = user, Password = values.Text("sasl.password") ?? throw values.Wrong("sasl.username", "needs sasl.password.") }
            : WithPassword(values, mechanism, login ?? throw values.Wrong("sasl.mechanism", $"needs {Jaas}: {module} required username=\"…\" password=\"…\";"));
    }

    private static ClientSasl WithPassword(PropertyValues values, string mechanism, JaasEntry login)
    {
        Allow(values, login, mechanism == "PLAIN" ? ["username", "password"] : ["username", "password", "tokenauth"]);
        return new ClientSasl
        {
            Mechanism = mechanism,
            UserName = login.Find("username") ?? throw values.Wrong(Jaas, "has no username."),
            Password = login.Find("password") ?? throw values.Wrong(Jaas, "has no password."),
            IsDelegationToken = string.Equals(login.Find("tokenauth"), "true", StringComparison.OrdinalIgnoreCase),
        };
    }

    private static Func<CancellationToken, ValueTask<string>> Token(PropertyValues values, JaasEntry? login)
    {
        const string UnsecuredSubject = "unsecuredLoginStringClaim_sub";
        Allow(values, login, ["clientId", "clientSecret", "scope", UnsecuredSubject]);
        if (values.Text(Handler) is { } handler && !handler.EndsWith(".OAuthBearerLoginCallbackHandler", StringComparison.Ordinal))
        {
            throw values.Wrong(Handler, "names a Java class that cannot be used here; the token comes from " + Endpoint + ".");
        }

        if (values.Text(Endpoint) is not { } address)
        {
            return login?.Find(UnsecuredSubject) is { } subject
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
        return new OAuthTokenEndpoint(url, id, secret, values.Text(Scope) ?? login?.Find("scope")).GetTokenAsync;
    }

    /// <summary>Refuses other options.</summary>
    public static void Allow(PropertyValues values, JaasEntry? login, string[] options)
    {
        if (login?.Options.Keys.FirstOrDefault(option => !options.Contains(option)) is { } unknown)
        {
            throw values.Wrong(Jaas, $"has the unknown option {unknown}; valid options are {string.Join(", ", options)}.");
        }
    }
}
