using System.Security.Authentication;
using ActorBroker.Model.Text;

namespace ActorBroker.Client;

/// <summary>The settings whose names begin with <c>ssl.</c></summary>
internal static class TlsProperties
{
    public static ClientTls Bind(PropertyValues values) => new()
    {
        TrustStore = TrustStore(values),
        KeyStore = KeyStore(values),
        CheckHostName = values.TextOrEmpty("ssl.endpoint.identification.algorithm")?.ToLowerInvariant() switch
        {
            null or "https" => true,
            "" or "none" => false,
            _ => throw values.Wrong("ssl.endpoint.identification.algorithm", "must be https, or empty to disable host name verification."),
        },
        Protocols = (values.Text("ssl.enabled.protocols") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Aggregate(SslProtocols.None, (all, name) => all | name switch
        {
            "TLSv1.3" => SslProtocols.Tls13,
            "TLSv1.2" => SslProtocols.Tls12,
            _ => throw values.Wrong("ssl.enabled.protocols", $"supports only TLSv1.3 and TLSv1.2, found \"{name}\"."),
        }),
    };

    private static CertificateStore? TrustStore(PropertyValues values)
    {
        var location = values.Text("ssl.truststore.location");
        if (values.Text("ssl.truststore.certificates") is { } certificates)
        {
            return location is null
                ? values.Try("ssl.truststore.certificates", () => CertificateStore.FromPem(certificates))
                : throw values.Wrong("ssl.truststore.certificates", "and ssl.truststore.location are mutually exclusive.");
        }

        return location is null ? null : values.Try("ssl.truststore.location", () => CertificateStore.FromFile(location, values.Text("ssl.truststore.password")));
    }

    private static CertificateStore? KeyStore(PropertyValues values)
    {
        var location = values.Text("ssl.keystore.location");
        var keyPassword = values.Text("ssl.key.password");
        if (values.Text("ssl.keystore.certificate.chain") is { } chain)
        {
            var key = values.Text("ssl.keystore.key") ?? throw values.Wrong("ssl.keystore.certificate.chain", "needs ssl.keystore.key.");
            return location is null
                ? values.Try("ssl.keystore.key", () => CertificateStore.FromPem(chain, key, keyPassword))
                : throw values.Wrong("ssl.keystore.certificate.chain", "and ssl.keystore.location are mutually exclusive.");
        }

        if (values.Text("ssl.certificate.location") is { } certificate)
        {
            return values.Try("ssl.certificate.location", () => CertificateStore.FromPem(
                TextInput.ReadText(certificate), values.Text("ssl.key.location") is { } key ? TextInput.ReadText(key) : null, keyPassword));
        }

        if (location is null)
        {
            return null;
        }

        var store = values.Try("ssl.keystore.location", () => CertificateStore.FromFile(location, values.Text("ssl.keystore.password"), keyPassword));
        return store.HasKey ? store : throw values.Wrong("ssl.keystore.location", $"cannot be used: {location} has no private key.");
    }
}
