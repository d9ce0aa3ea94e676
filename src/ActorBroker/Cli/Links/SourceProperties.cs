using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Cli.Clients;
using ActorBroker.Client;

namespace ActorBroker.Cli.Links;

/// <summary>Prepares the client properties of a link's source for the brokers, which cannot read this machine's files.</summary>
internal static class SourceProperties
{
    /// <summary>Returns the properties by their Java names, with PEM text in place of trust and key store files.</summary>
    public static Dictionary<string, string> Of(ClientPropertiesFile file)
    {
        Dictionary<string, string> given = [];
        file.CopyTo(given);
        try
        {
            var values = new PropertyValues(given);
            var properties = ClientPropertyNames.Connecting.Where(name => values.TextOrEmpty(name) is not null)
                .ToDictionary(static name => name, name => values.TextOrEmpty(name)!);
            var tls = TlsProperties.Bind(values);
            if (tls.TrustStore is { } trusted)
            {
                Remove(properties, "ssl.truststore.location", "ssl.truststore.password");
                properties["ssl.truststore.certificates"] = PemOf(trusted.Certificates);
            }

            if (tls.KeyStore?.Identity is { } identity && values.Text("ssl.keystore.key") is null)
            {
                Remove(properties, "ssl.keystore.location", "ssl.keystore.password");
                Remove(properties, "ssl.certificate.location", "ssl.key.location", "ssl.key.password");
                properties["ssl.keystore.certificate.chain"] = PemOf([identity.TargetCertificate, .. identity.IntermediateCertificates]);
                properties["ssl.keystore.key"] = KeyOf(identity.TargetCertificate);
            }

            return properties;
        }
        catch (ClientPropertyException error)
        {
            throw file.Wrong(error);
        }
    }

    private static void Remove(Dictionary<string, string> properties, params string[] names) =>
        Array.ForEach(names, name => properties.Remove(name));

    private static string PemOf(IEnumerable<X509Certificate2> certificates) =>
        string.Join('\n', certificates.Select(static certificate => certificate.ExportCertificatePem()));

    private static string KeyOf(X509Certificate2 certificate)
    {
        try
        {
            using var key = (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey() ?? certificate.GetECDsaPrivateKey();
            return key?.ExportPkcs8PrivateKeyPem() ?? throw new CryptographicException("It is neither an RSA nor an ECDSA key.");
        }
        catch (CryptographicException error)
        {
            throw CommandException.Usage(
                $"failed to export the private key of {certificate.Subject}: {error.Message} "
                + "Specify it as PEM text in ssl.keystore.key and ssl.keystore.certificate.chain.");
        }
    }
}
