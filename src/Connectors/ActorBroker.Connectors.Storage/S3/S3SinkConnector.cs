using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.S3;

[Plugin("io.confluent.connect.s3.S3SinkConnector")]
internal sealed class S3SinkConnector : StorageSink<S3SinkOptions>
{
    private const int MaxPartBytes = 512 << 20;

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

    public override IStagingStore CreateStore(FileLayout layout) => new S3Store(Options, layout, Context.CreateStoreHttp(), Context.Logger);

    private static bool IsName(string text, string punctuation) =>
        text is [not '.', ..] && text.All(letter => char.IsAsciiLetterOrDigit(letter) || punctuation.Contains(letter));

    private static bool IsEndpoint(string text) => text.Length == 0
        || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" });

    private void CheckSettings()
    {
        const string Endpoint = "Expected an http:// or https:// URL without credentials or a query.";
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
            (Options.KmsKey == "" || Options.Encryption == "aws:kms", "s3.sse.kms.key.id", "A KMS key needs s3.ssea.name=aws:kms."),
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
