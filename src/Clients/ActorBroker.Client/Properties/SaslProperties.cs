using ActorBroker.Model.Security;

namespace ActorBroker.Client;

/// <summary>The settings whose names begin with <c>sasl.</c></summary>
internal static class SaslProperties
{
    private const string Jaas = "sasl.jaas.config";

    private static readonly string[] Mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"];

    public static ClientSasl Bind(PropertyValues values)
    {
        var isKerberos = values.Text(Jaas)?.StartsWith(KerberosProperties.Module, StringComparison.Ordinal) == true
            || values.FirstOf(static name => name.StartsWith("sasl.kerberos.", StringComparison.Ordinal)) is not null;
        var given = values.Text("sasl.mechanism") ?? (isKerberos ? "GSSAPI" : null)
            ?? throw values.Wrong("security.protocol", "needs sasl.mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.");
        var mechanism = Array.Find(Mechanisms, word => PropertyValues.Matches(word, given)) ?? given;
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

        return mechanism == "OAUTHBEARER" ? OAuthProperties.Bind(values, login)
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

    /// <summary>Refuses other options.</summary>
    public static void Allow(PropertyValues values, JaasEntry? login, string[] options, params string[] prefixes)
    {
        if (login?.Options.Keys.FirstOrDefault(option => !IsAllowed(option)) is { } unknown)
        {
            var valid = string.Join(", ", options.Concat(prefixes.Select(static prefix => prefix + "NAME")));
            throw values.Wrong(Jaas, $"has the unknown option {unknown}; valid options are {valid}.");
        }

        bool IsAllowed(string option) =>
            options.Contains(option) || Array.Exists(prefixes, prefix => option.StartsWith(prefix, StringComparison.Ordinal));
    }
}
