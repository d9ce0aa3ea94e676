using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Certificates;

/// <summary>The files of an authority and of what it issued, all in one directory.</summary>
/// <param name="password">Of the PKCS#12 files.</param>
/// <param name="overwrites">Whether files that are there may be replaced.</param>
internal sealed class CertificateFiles(string directory, string password, bool overwrites)
{
    /// <summary>The authority's name as a file.</summary>
    public const string Authority = "ca";

    private const string Pem = ".pem";
    private const string Key = ".key";
    private const string Pkcs12 = ".p12";

    public bool HasAuthority => File.Exists(PathOf(Authority + Pem)) && File.Exists(PathOf(Authority + Key));

    /// <summary>Finds out before anything is written whether all of it may be.</summary>
    /// <exception cref="CommandException">Files are there, and must not be replaced.</exception>
    public void CheckFree(bool withAuthority, IEnumerable<string> names)
    {
        string[] files = [.. withAuthority ? [Authority + Pem, Authority + Key] : Array.Empty<string>(), .. names.SelectMany(static name => new[] { name + Pem, name + Pkcs12 })];
        if (!overwrites && files.Where(file => File.Exists(PathOf(file))).ToList() is { Count: > 0 } there)
        {
            throw new CommandException(
                $"{directory} already contains {string.Join(", ", there)}; nothing was written. Use --overwrite to replace the files"
                + $"{(withAuthority ? "; certificates issued by the old CA will no longer be trusted" : "")}.");
        }
    }

    /// <exception cref="CommandException">The files are none of an authority.</exception>
    public X509Certificate2 ReadAuthority()
    {
        try
        {
            return X509Certificate2.CreateFromPem(TextInput.ReadText(PathOf(Authority + Pem)), TextInput.ReadText(PathOf(Authority + Key)));
        }
        catch (CryptographicException problem)
        {
            throw new CommandException($"{PathOf(Authority + Pem)} and {PathOf(Authority + Key)} do not match: {problem.Message}");
        }
    }

    /// <returns>A line about each file.</returns>
    public IEnumerable<IReadOnlyList<string>> WriteAuthority(X509Certificate2 authority)
    {
        yield return Write(
            Authority + Pem,
            Encoding.ASCII.GetBytes(authority.ExportCertificatePem() + "\n"),
            isSecret: false,
            "CA certificate: the truststore for nodes and clients",
            authority);
        yield return Write(Authority + Key, KeyOf(authority), isSecret: true, "CA private key: do not store it on a node", authority);
    }

    /// <inheritdoc cref="WriteAuthority"/>
    public IEnumerable<IReadOnlyList<string>> Write(CertificateSubject subject, X509Certificate2 certificate, X509Certificate2 authority)
    {
        var owner = subject.IsNode ? $"node {subject.Name} ({string.Join(", ", subject.Hosts)})" : $"client {subject.Name}";
        byte[] all = [.. KeyOf(certificate), .. Encoding.ASCII.GetBytes($"{certificate.ExportCertificatePem()}\n{authority.ExportCertificatePem()}\n")];
        yield return Write(subject.Name + Pem, all, isSecret: true, $"key and certificates of {owner}", certificate);

        // Without the authority's own key.
        using var issuer = X509CertificateLoader.LoadCertificate(authority.RawData);
        X509Certificate2Collection both = [certificate, issuer];
        var store = both.ExportPkcs12(Pkcs12ExportPbeParameters.Pbes2Aes256Sha256, password);
        yield return Write(subject.Name + Pkcs12, store, isSecret: true, "the same as a PKCS#12 keystore, for Java", certificate);
    }

    private static byte[] KeyOf(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()
            ?? throw new CommandException("the CA key is not an ECDSA key, the only type that this command supports.");
        return Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    private IReadOnlyList<string> Write(string file, byte[] content, bool isSecret, string what, X509Certificate2 certificate)
    {
        Directory.CreateDirectory(directory);
        var path = PathOf(file);

        // A file that is there would keep its rights.
        File.Delete(path);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (isSecret && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var stream = new FileStream(path, options);
        stream.Write(content);
        return [path, what, $"{certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}"];
    }

    private string PathOf(string file) => Path.Combine(directory, file);
}
