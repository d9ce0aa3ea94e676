using System.Security.Authentication;
using ActorBroker.Model.Text;

namespace ActorBroker.Client;

/// <summary>The settings whose names begin with <c>ssl.</c></summary>
internal static class TlsProperties
{
    public static ClientTls Bind(PropertyValues values) => new()
    {
        TrustStore = TrustStore(values, "ssl.truststore.location", "ssl.truststore.certificates"),
        CheckCertificate = values.Flag("enable.ssl.certificate.verification", otherwise: true),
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

    /// <summary>Returns the certificates of a file, a directory or PEM text; null for the OS trust store.</summary>
    public static CertificateStore? TrustStore(PropertyValues values, string locationName, string pemName)
    {
        _ = values.Text("ssl.truststore.type"); // The content shows the format.
        var location = values.Text(locationName) is { } path and not "probe" ? path : null;
        if (values.Text(pemName) is { } certificates)
        {
            return location is null
                ? values.Try(pemName, () => CertificateStore.FromPem(certificates))
                : throw values.Wrong(pemName, $"and {locationName} are mutually exclusive.");
        }

        return location is null ? null : values.Try(locationName, () => Directory.Exists(location)
            ? CertificateStore.FromDirectory(location)
            : CertificateStore.FromFile(location, values.Text("ssl.truststore.password")));
    }

    private static CertificateStore? KeyStore(PropertyValues values)
    {
        _ = values.Text("ssl.keystore.type"); // The content shows the format.
        var location = values.Text("ssl.keystore.location");
        var keyPassword = values.Text("ssl.key.password");
        if (values.Text("ssl.keystore.certificate.chain") is { } chain)
        {
            var key = values.Text("ssl.keystore.key") ?? KeyFile()
                ?? throw values.Wrong("ssl.keystore.certificate.chain", "needs ssl.keystore.key.");
            return location is null
                ? values.Try("ssl.keystore.key", () => CertificateStore.FromPem(chain, key, keyPassword))
                : throw values.Wrong("ssl.keystore.certificate.chain", "and ssl.keystore.location are mutually exclusive.");
        }

        if (values.Text("ssl.certificate.location") is { } certificate)
        {
            return values.Try("ssl.certificate.location", () => CertificateStore.FromPem(
                TextInput.ReadText(certificate), KeyFile() ?? values.Text("ssl.keystore.key"), keyPassword));
        }

        if (location is null)
        {
            return null;
        }

        var store = values.Try("ssl.keystore.location", () => CertificateStore.FromFile(location, values.Text("ssl.keystore.password"), keyPassword));
        return store.HasKey ? store : throw values.Wrong("ssl.keystore.location", $"cannot be used: {location} has no private key.");

        string? KeyFile() =>
            values.Text("ssl.key.location") is { } path ? values.Try("ssl.key.location", () => TextInput.ReadText(path)) : null;
    }
}
