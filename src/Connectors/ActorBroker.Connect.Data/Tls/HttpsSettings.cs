using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorBroker.Connect.Data;

/// <summary>Kafka's <c>ssl.*</c> settings, which each connector has under a different prefix.</summary>
internal interface IHttpsOptions
{
    string TrustStore { get; }

    string TrustStorePassword { get; }

    string KeyStore { get; }

    string KeyStorePassword { get; }

    string KeyPassword { get; }

    string HostVerification { get; }

    string Protocol { get; }

    IReadOnlyList<string> EnabledProtocols { get; }
}

/// <summary>Loads PEM and PKCS#12 stores into TLS options.</summary>
internal static class HttpsSettings
{
    private const int MaxStoreBytes = 4 << 20;

    public static SslClientAuthenticationOptions Load(IHttpsOptions options, string prefix, PluginContext context)
    {
        var tls = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = (options is { EnabledProtocols: [], Protocol: "TLSv1.2" } ? ["TLSv1.2"] : options.EnabledProtocols)
                .Aggregate(SslProtocols.None, static (all, name) => all | (name == "TLSv1.2" ? SslProtocols.Tls12 : SslProtocols.Tls13)),
        };
        if (options.HostVerification.Length == 0)
        {
            tls.RemoteCertificateValidationCallback =
                static (_, _, _, errors) => errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch;
        }

        if (options.TrustStore.Length > 0)
        {
            tls.CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(
                Read(context, prefix + "truststore.location", options.TrustStore, options.TrustStorePassword, null));
        }

        if (options.KeyStore.Length > 0)
        {
            var setting = prefix + "keystore.location";
            var chain = Read(context, setting, options.KeyStore, options.KeyStorePassword, options.KeyPassword);
            var identity = chain.FirstOrDefault(static certificate => certificate.HasPrivateKey)
                ?? throw new PluginSettingsException(setting, "The key store has no private key.");
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(identity, chain, offline: true);
        }

        return tls;
    }

    /// <param name="keyPassword">Null if no private key is needed.</param>
    private static X509Certificate2Collection Read(PluginContext context, string setting, string path, string password, string? keyPassword)
    {
        try
        {
            path = context.ResolvePath(setting, path);
            var content = new FileInfo(path).Length is > 0 and <= MaxStoreBytes
                ? File.ReadAllBytes(path)
                : throw new IOException("The file is empty, or larger than 4 MiB.");
            if (content is [0xFE, 0xED, 0xFE, 0xED, ..])
            {
                throw new IOException("JKS is not supported. Convert it with keytool -importkeystore -deststoretype PKCS12.");
            }

            using var reader = new StreamReader(new MemoryStream(content), Encoding.UTF8);
            var pem = reader.ReadToEnd();
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPem(pem);
            if (certificates.Count > 0 && keyPassword is not null)
            {
                using var keyed = keyPassword.Length > 0
                    ? X509Certificate2.CreateFromEncryptedPem(pem, pem, keyPassword)
                    : X509Certificate2.CreateFromPem(pem, pem);

                // Windows cannot use a key that exists only in memory.
                certificates[0] = X509CertificateLoader.LoadPkcs12(keyed.Export(X509ContentType.Pkcs12), null);
            }

            return certificates.Count > 0 ? certificates : X509CertificateLoader.LoadPkcs12Collection(content, password);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new PluginSettingsException(setting, $"Failed to read the file as PEM or PKCS#12: {error.Message}");
        }
    }
}
