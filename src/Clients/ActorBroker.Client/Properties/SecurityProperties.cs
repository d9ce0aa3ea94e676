namespace ActorBroker.Client;

/// <summary>What <c>security.protocol</c> says, with the settings that belong to it.</summary>
internal static class SecurityProperties
{
    private const string Protocol = "security.protocol";

    public static ClientSecurity? Bind(PropertyValues values)
    {
        var protocol = values.Text(Protocol)?.ToUpperInvariant();
        if (protocol is null && values.FirstOf(RequiresProtocol) is { } idle)
        {
            throw values.Wrong(idle, $"has no effect without {Protocol}: SSL, SASL_SSL or SASL_PLAINTEXT.");
        }

        if (values.Text("ssl.crl.location") is not null)
        {
            throw values.Wrong(
                "ssl.crl.location",
                "is not supported, and ignoring it would accept revoked certificates. Remove it, and list only the brokers' own "
                + "certificates in ssl.ca.location.");
        }

        var security = protocol switch
        {
            null or "PLAINTEXT" => null,
            "SSL" => new ClientSecurity { Tls = TlsProperties.Bind(values) },
            "SASL_PLAINTEXT" or "SASLPLAINTEXT" => new ClientSecurity { Sasl = SaslProperties.Bind(values) },
            "SASL_SSL" or "SASLSSL" => new ClientSecurity { Tls = TlsProperties.Bind(values), Sasl = SaslProperties.Bind(values) },
            _ => throw values.Wrong(Protocol, $"must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, found \"{protocol}\"."),
        };
        return values.OAuthToken is null || security?.Sasl?.Token is not null
            ? security
            : throw values.Wrong("sasl.mechanism", $"must be OAUTHBEARER, with a SASL {Protocol}, to use a token callback.");
    }

    private static bool RequiresProtocol(string name) => IsWorthNothingAlone(name) && !ClientPropertyNames.WithoutEffect.Contains(name);

    private static bool IsWorthNothingAlone(string name) =>
        name is "sasl.jaas.config" or "sasl.mechanism" or "sasl.username" or "ssl.certificate.location"
        || name.StartsWith("ssl.truststore.", StringComparison.Ordinal) || name.StartsWith("ssl.keystore.", StringComparison.Ordinal);
}
