using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Buckets;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Network.Outbound;
using ActorBroker.S3;

namespace ActorBroker.Connectors.Storage.S3;

[Plugin("io.confluent.connect.s3.S3SinkConnector")]
internal sealed class S3SinkConnector : BucketSink<S3SinkOptions>
{
    private const string Sts = S3SinkOptions.Sts;

    protected override int? GzipLevel => Options.Compression == "gzip" ? Options.CompressionLevel : null;

    public override FileLayout CreateLayout()
    {
        CheckSettings();
        return CreateLayout(Options.Format, Options.KeysFormat, Options.HeadersFormat, Options.PartBytes);
    }

    public override IStagingStore CreateStore(FileLayout layout) => CreateStore(layout, Context.CreateStoreHttp());

    public IStagingStore CreateStore(FileLayout layout, OutboundHttp outbound)
    {
        outbound = WithProxy(outbound, Options.ProxyUrl, Options.ProxyUser, Options.ProxyPassword);
        var connection = new S3Connection(CreateClientOptions(), outbound, config =>
        {
            config.ForcePathStyle = Options.PathStyle && !Options.Accelerate;
            config.UseAccelerateEndpoint = Options.Accelerate;
        });
        var client = new S3BucketClient(Options.Bucket, connection) { Acl = Options.Acl };
        var firstMs = (long)Options.RequestBackoff.TotalMilliseconds;
        return CreateStore(layout, client, $"bucket {Options.Bucket}", Options.Retries, new(firstMs, 32 * firstMs));
    }

    private void CheckSettings()
    {
        (bool Valid, string Setting, string Message)[] checks =
        [
            (IsName(Options.Bucket, "-._"), "s3.bucket.name", "Expected only the bucket's name. Put a prefix in topics.dir."),
            (IsName(Options.Region, "-_"), "s3.region", "Expected a region, such as eu-west-1."),
            (IsEndpoint(Options.Url), "store.url", Endpoint),
            (IsEndpoint(Options.ProxyUrl), "s3.proxy.url", Endpoint),
            (!Options.Accelerate || Options.Url == "", "s3.wan.mode", "Transfer Acceleration cannot be combined with store.url."),
            (Options.AccessKey != "" || Context.AllowsAmbientCredentials, "aws.access.key.id",
                "Set the access keys. To use the worker's own AWS credentials, the operator must set connect.allow-ambient-credentials."),
            ((Options.AccessKey == "") == (Options.SecretKey == ""), "aws.secret.access.key", "Set it together with aws.access.key.id."),
            (Options.KmsKey == "" || Options.Encryption is not ("" or "AES256"), "s3.sse.kms.key.id",
                "A KMS key needs s3.ssea.name=aws:kms."),
            (Options.StorageClass == "" || IsName(Options.StorageClass, "-_"), "s3.storage.class",
                "Expected a class, such as STANDARD_IA."),
            (Options.StorageClass.ToUpperInvariant() is not ("GLACIER" or "DEEP_ARCHIVE"), "s3.storage.class",
                "The task cannot read objects of an archive class during a recovery. Use GLACIER_IR, or a lifecycle rule for old objects."),
            (Options.TrustStorePassword == "" || Options.TrustStore != "", "s3.ssl.truststore.password",
                "It needs s3.ssl.truststore.location."),
            .. CredentialChecks(),
        ];
        Require(Options.Format, "s3.compression.type", checks);
    }

    private (bool Valid, string Setting, string Message)[] CredentialChecks()
    {
        const string NeedsRole = $"It needs {Sts}role.arn.";
        var (hasRole, hasToken) = (Options.RoleArn != "", Options.TokenFile != "");
        return
        [
            (Options.SessionToken == "" || Options.AccessKey != "", "aws.session.token", "It needs aws.access.key.id."),
            (hasRole || Options.Provider != S3SinkOptions.RoleProvider, Sts + "role.arn", "Set the role that the provider assumes."),
            (hasRole || Options.RoleExternalId == "", Sts + "role.external.id", NeedsRole),
            (hasRole || Options.StsUrl == "", Sts + "endpoint", NeedsRole),
            (hasRole || !hasToken, Sts + "web.identity.token.file", NeedsRole),
            (IsEndpoint(Options.StsUrl), Sts + "endpoint", Endpoint),
            (!hasRole || Options.Url == "" || Options.StsUrl != "", Sts + "endpoint",
                "Set it together with store.url, so that no credentials are sent to Amazon by accident."),

            // Without keys, a connector needs connect.allow-ambient-credentials. That also protects the worker's token files.
            (!hasToken || Options.AccessKey == "", Sts + "web.identity.token.file", "Set either this file or aws.access.key.id."),
            (!hasToken || Options.RoleExternalId == "", Sts + "role.external.id", "A web identity cannot have an external id."),

            // The file is opened by this path, which must name the file that was checked against connect.allowed-paths.
            (!hasToken || (Path.IsPathFullyQualified(Options.TokenFile) && !Options.TokenFile.Split('/', '\\').Contains("..")),
                Sts + "web.identity.token.file", "Expected an absolute path without '..'."),
        ];
    }

    private S3Options CreateClientOptions()
    {
        static string? Text(string value) => value == "" ? null : value;
        static Secret? Hidden(string value) => value == "" ? null : new(value);
        string? FileOf(string setting, string path) => path == "" ? null : Context.ResolvePath(setting, path);

        return new()
        {
            Endpoint = Text(Options.Url),
            Region = Options.Region,
            AccessKey = Hidden(Options.AccessKey),
            SecretKey = Hidden(Options.SecretKey),
            SessionToken = Hidden(Options.SessionToken),
            RoleArn = Text(Options.RoleArn),
            RoleSessionName = Options.RoleSessionName,
            RoleExternalId = Hidden(Options.RoleExternalId),

            // A platform rotates the token by replacing a link, so the path is checked but not replaced with the real one.
            WebIdentityTokenFile = FileOf(Sts + "web.identity.token.file", Options.TokenFile) is null ? null : Options.TokenFile,
            StsEndpoint = Text(Options.StsUrl),
            TrustStore = FileOf("s3.ssl.truststore.location", Options.TrustStore),
            TrustStorePassword = Hidden(Options.TrustStorePassword),
            SendChecksum = Options.SendDigest,
            Encryption = Text(Options.Encryption),
            KmsKeyId = Text(Options.KmsKey),
            StorageClass = Text(Options.StorageClass),
        };
    }
}
