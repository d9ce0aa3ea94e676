using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.Storage.S3;

[Plugin("io.confluent.connect.s3.S3SinkConnector")]
internal sealed class S3SinkConnector : StorageSink<S3SinkOptions>
{
    private const int MaxPartBytes = 512 << 20;
    private const string Sts = S3SinkOptions.Sts;
    private const string Endpoint = "Expected an http:// or https:// URL without credentials or a query.";

    public override FileLayout CreateLayout()
    {
        CheckSettings();
        var hasDeadLetters = Worker("errors.deadletterqueue.topic.name").Length > 0
            && Worker("errors.tolerance").Equals("all", StringComparison.OrdinalIgnoreCase);
        return new(Options, CreateFormat(Options.Format, "", "value"))
        {
            Keys = Options.StoreKeys ? CreateFormat(Options.KeysFormat, ".keys", "key") : null,
            Headers = Options.StoreHeaders ? CreateFormat(Options.HeadersFormat, ".headers", "headers") : null,
            TombstoneDirectory = StoragePath.CheckSetting("tombstone.encoded.partition", Options.TombstoneDirectory),
            ReportsIgnoredTombstones = Options.ReportTombstones && hasDeadLetters,
            PartBytes = Math.Min(Options.PartBytes, MaxPartBytes),
        };

        string Worker(string setting) => Context.ConnectorSettings.GetValueOrDefault(setting)?.Trim() ?? "";
    }

    public override IStagingStore CreateStore(FileLayout layout) => CreateStore(layout, Context.CreateStoreHttp());

    public S3Store CreateStore(FileLayout layout, OutboundHttp outbound) =>
        new(Options, CreateClientOptions(), layout, outbound, Context.Logger);

    private static bool IsName(string text, string punctuation) =>
        text is [not '.', ..] && text.All(letter => char.IsAsciiLetterOrDigit(letter) || punctuation.Contains(letter));

    private static bool IsEndpoint(string text) => text.Length == 0
        || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" });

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
            (IsName("x" + Options.BytesExtension, "-._"), "format.bytearray.extension", "Expected an extension, such as .bin."),
            (Options.Compression == "none" || StorageSinkOptions.SimpleName(Options.Format) is "JsonFormat" or "ByteArrayFormat",
                "s3.compression.type", "It applies only to JSON and byte files. Use avro.codec or parquet.codec."),
        ];
        var errors = from check in checks where !check.Valid select new PluginSettingError(check.Setting, check.Message);
        if (errors.Any())
        {
            throw new PluginSettingsException([.. errors]);
        }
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
            Encryption = Text(Options.Encryption),
            KmsKeyId = Text(Options.KmsKey),
            StorageClass = Text(Options.StorageClass),
        };
    }

    private OutputFormat CreateFormat(string javaClass, string infix, string column)
    {
        int? gzipLevel = Options.Compression == "gzip" ? Options.CompressionLevel : null;
        var codec = Options.ParquetCodec switch { "none" or "uncompressed" => "", "gzip" => ".gz", "brotli" => ".br", var id => "." + id };

        // Bound options are trimmed, and a separator is often white space.
        var separator = Context.ConnectorSettings.GetValueOrDefault("format.bytearray.separator") ?? Options.BytesSeparator ?? "\n";
        var format = StorageSinkOptions.SimpleName(javaClass) switch
        {
            "JsonFormat" => Options.JsonFormat(gzipLevel),
            "AvroFormat" => Options.AvroFormat(),
            "ParquetFormat" => Options.ParquetFormat(codec + ".parquet", column, Context),
            _ => LineFileEncoder.Bytes(Options.BytesExtension, separator, gzipLevel),
        };
        return format with { Extension = infix + format.Extension };
    }
}
