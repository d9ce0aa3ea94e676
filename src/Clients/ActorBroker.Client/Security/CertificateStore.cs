using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Text;

namespace ActorBroker.Client;

/// <summary>Certificates, and a private key for one of them where the store has one. Read once, when it is made.</summary>
public sealed class CertificateStore
{
    /// <summary>How the files of Java's own formats begin, JKS and JCEKS.</summary>
    private static readonly uint[] JavaFormats = [0xFEEDFEED, 0xCECECECE];

    private CertificateStore(X509Certificate2Collection certificates, X509Certificate2? own)
    {
        Certificates = certificates;
        Identity = own is null ? null : SslStreamCertificateContext.Create(own, certificates, offline: true);
    }

    /// <summary>Whether it can say who somebody is, and not only whom to believe.</summary>
    public bool HasKey => Identity is not null;

    internal X509Certificate2Collection Certificates { get; }

    /// <summary>The certificate with the key, and those that lead from it to its root; null when the store has no key.</summary>
    internal SslStreamCertificateContext? Identity { get; }

    /// <summary>Reads a file of PEM or PKCS#12; its content says which.</summary>
    /// <param name="password">Of a PKCS#12 file.</param>
    /// <param name="keyPassword">Of an encrypted private key in a PEM file.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="FormatException">It is something else, or the password is wrong.</exception>
    public static CertificateStore FromFile(string path, string? password = null, string? keyPassword = null)
    {
        var bytes = TextInput.ReadPemOrBinary(path);
        if (bytes.Length >= sizeof(uint) && JavaFormats.Contains(BinaryPrimitives.ReadUInt32BigEndian(bytes)))
        {
            throw new FormatException(
                $"{path} is a key store in a format that only Java reads (JKS). This makes one that others read as well: keytool -importkeystore -srckeystore {path} -destkeystore {path}.p12 -deststoretype PKCS12");
        }

        try
        {
            return bytes.AsSpan().IndexOf("-----BEGIN "u8) >= 0 ? ReadPem(System.Text.Encoding.UTF8.GetString(bytes), null, keyPassword) : ReadBinary(bytes, password);
        }
        catch (CryptographicException problem)
        {
            throw new FormatException($"{path} cannot be read as PEM or PKCS#12, or its password is wrong: {problem.Message}", problem);
        }
    }

    /// <summary>Takes certificates as PEM texts, and a private key if there is one.</summary>
    /// <exception cref="FormatException">A text has none, or the password is wrong.</exception>
    public static CertificateStore FromPem(string certificates, string? key = null, string? keyPassword = null)
    {
        try
        {
            return ReadPem(certificates.TrimStart('\uFEFF'), key?.TrimStart('\uFEFF'), keyPassword);
        }
        catch (CryptographicException problem)
        {
            throw new FormatException($"the text is no PEM, or the password of its key is wrong: {problem.Message}", problem);
        }
    }

    private static CertificateStore ReadPem(string text, string? key, string? keyPassword)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(text);
        if (certificates.Count == 0)
        {
            throw new CryptographicException("there is no certificate.");
        }

        key ??= text.Contains("PRIVATE KEY-----", StringComparison.Ordinal) ? text : null;
        return new CertificateStore(certificates, key is null ? null : ForTls(
            key.Contains("ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal)
                ? X509Certificate2.CreateFromEncryptedPem(text, key, keyPassword ?? throw new CryptographicException("its key needs a password."))
                : X509Certificate2.CreateFromPem(text, key)));
    }

    private static CertificateStore ReadBinary(byte[] bytes, string? password)
    {
        var certificates = bytes.Length > 0 && X509Certificate2.GetCertContentType(bytes) == X509ContentType.Cert
            ? [X509CertificateLoader.LoadCertificate(bytes)]
            : X509CertificateLoader.LoadPkcs12Collection(bytes, password);
        return new CertificateStore(certificates, certificates.FirstOrDefault(static certificate => certificate.HasPrivateKey));
    }

    /// <summary>Windows does not use keys for TLS that were never in a store of its own.</summary>
    private static X509Certificate2 ForTls(X509Certificate2 certificate) =>
        OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null) : certificate;
}
