using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Options;

namespace ActorBroker.Network.Tls;

/// <summary>What a listener proves itself with and checks its clients by, as it was in the files at one time. Immutable.</summary>
public sealed class ServerCredentials
{
    /// <summary>Clients' certificates that say what they are for must say this.</summary>
    private const string ForClients = "1.3.6.1.5.5.7.3.2";
    private const string ForServers = "1.3.6.1.5.5.7.3.1";

    /// <summary>Java clients reject handshake messages above 32 KiB, so a longer list of issuers is not sent.</summary>
    private const int MaxIssuerListBytes = 30 * 1024;

    private readonly SslStreamCertificateContext context;
    private readonly SslStreamCertificateContext listenerContext;
    private readonly SslProtocols protocols;
    private readonly CipherSuitesPolicy? cipherSuites;
    private readonly TlsOptions options;

    private ServerCredentials(TlsOptions options)
    {
        this.options = options;
        (Certificate, Issuers) = CertificateStores.LoadKeys(options.KeyStore);
        Trusted = options.TrustStore.IsGiven ? CertificateStores.LoadTrusted(options.TrustStore) : [];
        Revoked = options.RevocationList is { } file ? LoadRevocations(file) : null;
        ClientAuthentication = options.ClientAuthentication;
        HandshakeTimeout = TimeSpan.FromMilliseconds(options.HandshakeTimeoutMs);
        protocols = options.Protocols.Aggregate(SslProtocols.None, static (all, name) => all | (name == "TLSv1.3" ? SslProtocols.Tls13 : SslProtocols.Tls12));
        cipherSuites = options.CipherSuites.Count == 0 ? null : Policy(options.CipherSuites);
        context = SslStreamCertificateContext.Create(Certificate, Issuers, offline: true);
        listenerContext = AcceptedIssuers() is { } trust
            ? SslStreamCertificateContext.Create(Certificate, Issuers, offline: true, trust)
            : context;
    }

    /// <summary>The node's own, with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>Gets the certificate that expires first, of the node's own and its issuers in the key store or the trust store.</summary>
    public X509Certificate2 FirstToExpire => field ??= ListChain().MinBy(static certificate => certificate.NotAfter)!;

    /// <summary>What is sent with it.</summary>
    internal X509Certificate2Collection Issuers { get; }

    /// <summary>Who may issue clients' certificates; empty when nothing is said.</summary>
    internal X509Certificate2Collection Trusted { get; }

    internal RevocationList? Revoked { get; }

    internal ClientAuthentication ClientAuthentication { get; }

    internal TimeSpan HandshakeTimeout { get; }

    internal IReadOnlyList<string> AllowedNames => options.AllowedNames;

    /// <exception cref="TlsSettingsException">A file or a setting cannot be used.</exception>
    public static ServerCredentials Load(TlsOptions options) => new(options);

    /// <summary>Why others must not take the place of these at run time; null when they may. Clients that know this certificate would not know one with another name, and nobody would see why.</summary>
    public string? Misfit(ServerCredentials next)
    {
        var (name, nextName) = (DistinguishedName.Format(Certificate.SubjectName), DistinguishedName.Format(next.Certificate.SubjectName));
        if (name != nextName && !options.AllowsDnChanges)
        {
            return $"Keystore DistinguishedName does not match: existing={name}, new={nextName} (ssl.allow.dn.changes)";
        }

        var missing = AlternativeNames(Certificate).Except(AlternativeNames(next.Certificate)).ToList();
        return missing.Count > 0 && !options.AllowsSanChanges
            ? $"Keystore SubjectAltNames do not match: the new certificate is missing {string.Join(", ", missing)} (ssl.allow.san.changes)"
            : null;
    }

    /// <summary>For one connection, whose client is checked by <paramref name="check"/>.</summary>
    internal SslServerAuthenticationOptions OptionsFor(ClientCheck check)
    {
        var asksForCertificate = ClientAuthentication != ClientAuthentication.None;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = listenerContext,
            EnabledSslProtocols = protocols,
            CipherSuitesPolicy = cipherSuites,
            AllowRenegotiation = false,
            ClientCertificateRequired = asksForCertificate,
            CertificateChainPolicy = asksForCertificate ? PolicyOfChains(ForClients) : null,
            RemoteCertificateValidationCallback = asksForCertificate ? check.Accepts : null,
        };
    }

    /// <summary>For a connection that another node makes. Sessions are not resumed: each connection is checked by what is trusted now.</summary>
    internal SslServerAuthenticationOptions OptionsToTake(PeerCheck check) => new()
    {
        ServerCertificateContext = context,
        EnabledSslProtocols = protocols,
        AllowRenegotiation = false,
        AllowTlsResume = false,
        ClientCertificateRequired = true,
        CertificateChainPolicy = PolicyOfNodes(),
        RemoteCertificateValidationCallback = check.Look,
    };

    /// <summary>For a connection that this node makes to another one.</summary>
    internal SslClientAuthenticationOptions OptionsToDial(PeerCheck check) => new()
    {
        ClientCertificateContext = context,
        EnabledSslProtocols = protocols,
        AllowRenegotiation = false,
        AllowTlsResume = false,
        CertificateChainPolicy = PolicyOfNodes(),
        RemoteCertificateValidationCallback = check.Look,
    };

    /// <summary>Why the other nodes, with the same truststore as this one, refuse its certificate; null when they do not.</summary>
    public string? FlawAsNode()
    {
        using var chain = new X509Chain { ChainPolicy = PolicyOfNodes() };
        chain.ChainPolicy.ExtraStore.AddRange(Issuers);
        return chain.Build(Certificate) ? null : ClientCheck.Problem(this, Certificate, chain, SslPolicyErrors.RemoteCertificateChainErrors);
    }

    /// <summary>
    /// Returns the issuers to list in the handshake, which clients use to choose a certificate. Windows can only send
    /// the contents of a system store.
    /// </summary>
    private SslCertificateTrust? AcceptedIssuers()
    {
        var listBytes = Trusted.Sum(static issuer => sizeof(ushort) + issuer.SubjectName.RawData.Length);
        return ClientAuthentication == ClientAuthentication.None || listBytes is 0 or > MaxIssuerListBytes || OperatingSystem.IsWindows()
            ? null
            : SslCertificateTrust.CreateForX509Collection(Trusted, sendTrustInHandshake: true);
    }

    /// <summary>A renewed issuer has the same name as its predecessor, so the one that expires last is chosen.</summary>
    private List<X509Certificate2> ListChain()
    {
        List<X509Certificate2> chain = [Certificate];
        while (!chain.Exists(known => known.Subject == chain[^1].Issuer)
            && Issuers.Concat(Trusted).Where(issuer => issuer.Subject == chain[^1].Issuer).MaxBy(static one => one.NotAfter) is { } next)
        {
            chain.Add(next);
        }

        return chain;
    }

    /// <summary>Nodes are servers and clients to each other. The certificate of a client, whoever issued it, makes no node of it.</summary>
    private X509ChainPolicy PolicyOfNodes() => PolicyOfChains(ForServers, ForClients);

    private X509ChainPolicy PolicyOfChains(params ReadOnlySpan<string> purposes)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(Trusted);
        foreach (var purpose in purposes)
        {
            policy.ApplicationPolicy.Add(new(purpose));
        }

        return policy;
    }

    private static IEnumerable<string> AlternativeNames(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(static names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(static address => address.ToString())));

    private static RevocationList LoadRevocations(string file)
    {
        const string Setting = "tls.revocation-list";
        try
        {
            return RevocationList.Parse(CertificateStores.Read(file, Setting));
        }
        catch (Exception error) when (error is AsnContentException or FormatException)
        {
            throw new TlsSettingsException(
                $"{Setting}: {file} is not a certificate revocation list (CRL) in PEM or DER format: {error.Message}", error);
        }
    }

    private static CipherSuitesPolicy Policy(IReadOnlyList<string> names)
    {
        const string Setting = "tls.cipher-suites (Kafka: ssl.cipher.suites)";
        if (OperatingSystem.IsWindows())
        {
            throw new TlsSettingsException($"{Setting}: cipher suites cannot be configured on Windows; leave the list empty");
        }

        return new CipherSuitesPolicy(names.Select(static name =>
            Enum.TryParse<TlsCipherSuite>(name, out var suite)
                ? suite
                : throw new TlsSettingsException(
                    $"{Setting}: unknown cipher suite {name}; use IANA names, such as TLS_AES_256_GCM_SHA384")));
    }
}
