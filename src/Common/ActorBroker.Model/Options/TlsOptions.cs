namespace ActorBroker.Model.Options;

/// <summary>Whether clients show certificates of their own.</summary>
public enum ClientAuthentication
{
    /// <summary>They are not asked.</summary>
    None,

    /// <summary>They are asked. One without a certificate is anonymous, one with a bad certificate is refused.</summary>
    Requested,

    /// <summary>Nobody gets in without a good one.</summary>
    Required,
}

/// <summary>TLS of one listener.</summary>
public sealed record TlsOptions
{
    /// <summary>Kafka: ssl.keystore and ssl.key. The node's own key, and the certificates that prove it.</summary>
    public CertificateStoreOptions KeyStore { get; init; } = new();

    /// <summary>Kafka: ssl.truststore. Who may issue the certificates of others; nothing is given for the system's own list.</summary>
    public CertificateStoreOptions TrustStore { get; init; } = new();

    /// <summary>A file of certificates that were withdrawn; null for none.</summary>
    public string? RevocationList { get; init; }

    /// <summary>Kafka: ssl.client.auth.</summary>
    public ClientAuthentication ClientAuthentication { get; init; }

    /// <summary>Kafka: ssl.enabled.protocols. TLSv1.2 and TLSv1.3, or one of them.</summary>
    public IReadOnlyList<string> Protocols { get; init; } = ["TLSv1.2", "TLSv1.3"];

    /// <summary>Kafka: ssl.cipher.suites, by the names of IANA. Empty leaves the choice to the system.</summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Kafka: ssl.principal.mapping.rules, which <see cref="Access.PrincipalMapping"/> reads.</summary>
    public string PrincipalMappingRules { get; init; } = "DEFAULT";

    /// <summary>How long a client may let the node wait until the connection is encrypted, in milliseconds.</summary>
    public int HandshakeTimeoutMs { get; init; } = 10_000;

    /// <summary>Kafka: ssl.allow.dn.changes. Whether a certificate that is set at run time may have another name than the one before.</summary>
    public bool AllowsDnChanges { get; init; }

    /// <summary>Kafka: ssl.allow.san.changes. Whether one that is set at run time may lack addresses that the one before was made out for.</summary>
    public bool AllowsSanChanges { get; init; }

    /// <summary>How often the files are looked at, in milliseconds; 0 for never.</summary>
    public int ReloadIntervalMs { get; init; } = 10_000;
}

/// <summary>Certificates, and maybe a key: in one file (PEM or PKCS#12), or each by itself as PEM text or as the name of a file with it.</summary>
public sealed record CertificateStoreOptions
{
    /// <summary>The file with everything; absolute. Null when the parts are given.</summary>
    public string? Location { get; init; }

    /// <summary>Of a PKCS#12 file.</summary>
    public string? Password { get; init; }

    /// <summary>PEM text, or a file of it: for a key store the node's own certificate first, and then those that lead to the root.</summary>
    public string? Certificates { get; init; }

    /// <summary>PEM text, or a file of it.</summary>
    public string? Key { get; init; }

    /// <summary>Of an encrypted PEM key.</summary>
    public string? KeyPassword { get; init; }

    /// <summary>Whether there is anything to load.</summary>
    public bool IsGiven => Location is not null || Certificates is not null || Key is not null;

    /// <summary>Where it is, and no secret.</summary>
    public override string ToString() => Location ?? (IsGiven ? "given in the settings" : "none");
}
