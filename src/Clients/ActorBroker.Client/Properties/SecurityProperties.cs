namespace ActorBroker.Client;

/// <summary>What <c>security.protocol</c> says, with the settings that belong to it.</summary>
internal static class SecurityProperties
{
    private const string Protocol = "security.protocol";

    public static ClientSecurity? Bind(PropertyValues values)
    {
        var protocol = values.Text(Protocol)?.ToUpperInvariant();
        if (protocol is null && values.FirstOf(IsWorthNothingAlone) is { } idle)
        {
            throw values.Wrong(idle, $"has no effect without {Protocol}: SSL, SASL_SSL or SASL_PLAINTEXT.");
        }

        return protocol switch
        {
            null or "PLAINTEXT" => null,
            "SSL" => new ClientSecurity { Tls = TlsProperties.Bind(values) },
            "SASL_PLAINTEXT" => new ClientSecurity { Sasl = SaslProperties.Bind(values) },
            "SASL_SSL" => new ClientSecurity { Tls = TlsProperties.Bind(values), Sasl = SaslProperties.Bind(values) },
            _ => throw values.Wrong(Protocol, $"must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, found \"{protocol}\"."),
        };
    }

    private static bool IsWorthNothingAlone(string name) =>
        name is "sasl.jaas.config" or "sasl.mechanism" or "sasl.username" or "ssl.certificate.location"
        || name.StartsWith("ssl.truststore.", StringComparison.Ordinal) || name.StartsWith("ssl.keystore.", StringComparison.Ordinal);
}
