using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>The connection to Amazon S3 or a compatible server. It applies if the store is an s3:// URL.</summary>
internal sealed record S3Options
{
    /// <summary>The URL of an S3-compatible server. With null, the store is Amazon S3.</summary>
    [NodeSetting("endpoint")]
    public string? Endpoint { get; init; }

    /// <summary>The bucket's region.</summary>
    [NodeSetting("region")]
    public string Region { get; init; } = "us-east-1";

    /// <summary>Whether requests to a custom endpoint have the bucket in the path instead of the host name.</summary>
    [NodeSetting("path-style")]
    public bool PathStyle { get; init; } = true;

    /// <summary>The access key id. With null, the AWS SDK finds credentials in the environment, a profile or the machine's role.</summary>
    [NodeSetting("access-key")]
    public Secret? AccessKey { get; init; }

    /// <summary>The secret access key.</summary>
    [NodeSetting("secret-key")]
    public Secret? SecretKey { get; init; }

    /// <summary>The session token of a temporary access key.</summary>
    [NodeSetting("session-token")]
    public Secret? SessionToken { get; init; }

    /// <summary>The role to assume, with the web identity token if there is one, and otherwise with the other credentials.</summary>
    [NodeSetting("role-arn")]
    public string? RoleArn { get; init; }

    /// <summary>The name of the role's session, which appears in the store's audit log.</summary>
    [NodeSetting("role-session-name")]
    public string RoleSessionName { get; init; } = "actorbroker";

    /// <summary>The external id that the role's trust policy requires.</summary>
    [NodeSetting("role-external-id")]
    public Secret? RoleExternalId { get; init; }

    /// <summary>A file with an OpenID Connect token to exchange for the role's credentials. It is read again for each renewal.</summary>
    [NodeSetting("web-identity-token-file", IsPath = true)]
    public string? WebIdentityTokenFile { get; init; }

    /// <summary>The URL of the Security Token Service (STS) that issues the role's credentials. With null, it is Amazon's.</summary>
    [NodeSetting("sts-endpoint")]
    public string? StsEndpoint { get; init; }

    /// <summary>A PEM or PKCS#12 file with the CAs of the store and of STS. With null, the operating system's CAs are trusted.</summary>
    [NodeSetting("truststore.location", IsPath = true)]
    public string? TrustStore { get; init; }

    /// <summary>The password of a PKCS#12 file.</summary>
    [NodeSetting("truststore.password")]
    public Secret? TrustStorePassword { get; init; }

    /// <summary>
    /// Whether uploads have a CRC-32C header. If it is off, or the server rejects or ignores the header, each upload is downloaded and
    /// compared instead.
    /// </summary>
    [NodeSetting("send-checksum")]
    public bool SendChecksum { get; init; } = true;

    /// <summary>The server-side encryption of new objects: AES256, aws:kms or aws:kms:dsse. With null, the bucket decides.</summary>
    [NodeSetting("encryption")]
    public string? Encryption { get; init; }

    /// <summary>The id, alias or ARN of the KMS key. With null, aws:kms uses the account's default key.</summary>
    [NodeSetting("kms-key-id")]
    public string? KmsKeyId { get; init; }

    /// <summary>
    /// The storage class of new objects, such as STANDARD_IA or GLACIER_IR. With null, the bucket decides. GLACIER and DEEP_ARCHIVE are
    /// rejected, because their objects cannot be read directly.
    /// </summary>
    [NodeSetting("storage-class")]
    public string? StorageClass { get; init; }
}
