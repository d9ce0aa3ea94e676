using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Buckets;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.S3;

[FixedSetting("storage.class", "io.confluent.connect.s3.storage.S3Storage")]
[FixedSetting("s3.object.tagging", "false")]
[FixedSetting("s3.schema.partition.affix.type", "NONE")]
[FixedSetting("s3.sse.customer.key", "", Advice = "Use s3.ssea.name.")]
[FixedSetting("format.json.schema.enable", "false")]
[RejectedSettings("Use aws.access.key.id and aws.secret.access.key.", Sts + "aws.*")]
[IgnoredSettings("It needs s3.object.tagging=true.", "s3.object.behavior.on.tagging.error", "s3.object.tagging.key.value.pairs")]
[IgnoredSettings(IgnoreReasons.Tuning, "s3.elastic.buffer.*", "s3.http.send.expect.continue", "max.files.scan.limit",
    "max.write.duration.ms", Sts + "region")]
internal sealed class S3SinkOptions : BucketSinkOptions
{
    public const string RoleProvider = "io.confluent.connect.s3.auth.AwsAssumeRoleCredentialsProvider";
    public const string Sts = "s3.credentials.provider.sts.";

    private const string DefaultProvider = "com.amazonaws.auth.DefaultAWSCredentialsProviderChain";
    private const string Sdk2 = "software.amazon.awssdk.auth.credentials.";
    private const string Avro = "io.confluent.connect.s3.format.avro.AvroFormat";
    private const string Json = "io.confluent.connect.s3.format.json.JsonFormat";
    private const string Parquet = "io.confluent.connect.s3.format.parquet.ParquetFormat";
    private const string Bytes = "io.confluent.connect.s3.format.bytearray.ByteArrayFormat";

    [Setting("s3.bucket.name", "The bucket, which must exist.", Group = "Connection")]
    public required string Bucket { get; init; }

    [Setting("s3.region", "The bucket's region.", Group = "Connection", Importance = SettingImportance.High)]
    public string Region { get; init; } = "us-west-2";

    [Setting("store.url", "The endpoint of an S3-compatible server. Empty for Amazon S3.", Group = "Connection")]
    public string Url { get; init; } = "";

    [Setting("aws.access.key.id", "The access key id.", Group = "Connection", Importance = SettingImportance.High)]
    public string AccessKey { get; init; } = "";

    [Setting("aws.secret.access.key", "The secret access key.", Secret = true, Group = "Connection", Importance = SettingImportance.High)]
    public string SecretKey { get; init; } = "";

    [Setting("aws.session.token", "The session token of a temporary access key.", Secret = true, Group = "Connection")]
    public string SessionToken { get; init; } = "";

    [Setting("s3.credentials.provider.class", "Where credentials come from if there are no keys, or whether a role is assumed.",
        Group = "Role", OneOf =
    [
        DefaultProvider, "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider", RoleProvider,
        "com.amazonaws.auth.WebIdentityTokenCredentialsProvider",
        "software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider",
    ])]
    [ToleratedValues("Without keys in the settings, the SDK's default chain finds the credentials.",
        "com.amazonaws.auth.EnvironmentVariableCredentialsProvider", "com.amazonaws.auth.InstanceProfileCredentialsProvider",
        "com.amazonaws.auth.EC2ContainerCredentialsProviderWrapper", "com.amazonaws.auth.profile.ProfileCredentialsProvider",
        Sdk2 + "EnvironmentVariableCredentialsProvider", Sdk2 + "InstanceProfileCredentialsProvider", Sdk2 + "ContainerCredentialsProvider",
        Sdk2 + "ProfileCredentialsProvider")]
    public string Provider { get; init; } = DefaultProvider;

    [Setting(Sts + "role.arn", "The role to assume.", Group = "Role")]
    public string RoleArn { get; init; } = "";

    [Setting(Sts + "role.session.name", "The name of the role's session.", Group = "Role")]
    public string RoleSessionName { get; init; } = "actorbroker";

    [Setting(Sts + "role.external.id", "The external id that the role's trust policy requires.", Secret = true, Group = "Role")]
    public string RoleExternalId { get; init; } = "";

    [Setting(Sts + "web.identity.token.file", "A file with an OpenID Connect token, which assumes the role instead of keys.",
        Group = "Role")]
    public string TokenFile { get; init; } = "";

    [Setting(Sts + "endpoint", "The URL of the Security Token Service. Empty for Amazon's.", Group = "Role")]
    public string StsUrl { get; init; } = "";

    [Setting("s3.ssl.truststore.location", "A PEM or PKCS#12 file of trusted certificates. The default is the OS trust store.",
        Group = "TLS")]
    public string TrustStore { get; init; } = "";

    [Setting("s3.ssl.truststore.password", "The password of a PKCS#12 trust store.", Secret = true, Group = "TLS")]
    public string TrustStorePassword { get; init; } = "";

    [Setting("s3.path.style.access.enabled", "Whether the bucket is in the URL's path instead of its host.", Group = "Connection")]
    public bool PathStyle { get; init; } = true;

    [Setting("s3.wan.mode", "Whether to use S3 Transfer Acceleration.", Group = "Connection", Importance = SettingImportance.Low)]
    public bool Accelerate { get; init; }

    [Setting("s3.proxy.url", "The HTTP proxy, without credentials.", Group = "Connection", Importance = SettingImportance.Low)]
    public string ProxyUrl { get; init; } = "";

    [Setting("s3.proxy.user", "The proxy's user.", Group = "Connection", Importance = SettingImportance.Low)]
    public string ProxyUser { get; init; } = "";

    [Setting("s3.proxy.password", "The proxy's password.", Secret = true, Group = "Connection", Importance = SettingImportance.Low)]
    public string ProxyPassword { get; init; } = "";

    [Setting("s3.part.retries", "How often a request is retried before retry.backoff.ms applies.", Min = 0, Group = "Connection")]
    public int Retries { get; init; } = 3;

    [Setting("s3.retry.backoff.ms", "The delay before the first of these retries. It doubles up to 5 times.", Min = 0, Max = 3_600_000,
        Group = "Connection")]
    public TimeSpan RequestBackoff { get; init; } = TimeSpan.FromMilliseconds(200);

    [Setting("s3.part.size", "The bytes that a file buffers before a part is uploaded.", Min = FileLayout.MinPartBytes, Group = "Objects")]
    public int PartBytes { get; init; } = 25 << 20;

    [Setting("s3.ssea.name", "The server-side encryption.", OneOf = ["", "AES256", "aws:kms", "aws:kms:dsse"], Group = "Objects")]
    public string Encryption { get; init; } = "";

    [Setting("s3.sse.kms.key.id", "The KMS key for aws:kms.", Group = "Objects")]
    public string KmsKey { get; init; } = "";

    [Setting("s3.storage.class", "The storage class of the files, such as STANDARD_IA. Empty for the bucket's default.", Group = "Objects")]
    public string StorageClass { get; init; } = "";

    [Setting("s3.acl.canned", "The canned ACL of new objects.", Group = "Objects", OneOf =
    [
        "", "private", "public-read", "public-read-write", "authenticated-read", "log-delivery-write", "bucket-owner-read",
        "bucket-owner-full-control", "aws-exec-read",
    ])]
    public string Acl { get; init; } = "";

    [Setting("s3.send.digest", "Whether uploads have a Content-MD5 header, which Object Lock requires.", Group = "Objects")]
    public bool SendDigest { get; init; }

    [Setting("format.class", "The format of the files.", OneOf = [Json, Avro, Parquet, Bytes], Group = "Format")]
    public required string Format { get; init; }

    [Setting("s3.compression.type", "The compression of JSON and byte files.", OneOf = ["none", "gzip"], Group = "Format")]
    public string Compression { get; init; } = "none";

    [Setting("s3.compression.level", "The gzip level. -1: zlib's default.", Min = -1, Max = 9, Group = "Format")]
    public int CompressionLevel { get; init; } = -1;

    [Setting("keys.format.class", "The format of key files.", OneOf = [Json, Avro, Parquet, Bytes], Group = "Format")]
    public string KeysFormat { get; init; } = Avro;

    [Setting("headers.format.class", "The format of header files.", OneOf = [Json, Avro, Parquet], Group = "Format")]
    public string HeadersFormat { get; init; } = Avro;
}
