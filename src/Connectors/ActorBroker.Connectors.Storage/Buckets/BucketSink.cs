using System.Net;
using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Model;
using ActorBroker.Network.Outbound;
using ActorBroker.ObjectStorage;

namespace ActorBroker.Connectors.Storage.Buckets;

/// <summary>A sink that writes files to an object store.</summary>
internal abstract class BucketSink<TOptions> : StorageSink<TOptions>
    where TOptions : BucketSinkOptions
{
    protected const string Endpoint = "Expected an http:// or https:// URL without credentials or a query.";

    private const int MaxPartBytes = 512 << 20;

    /// <summary>Gets the compression level of JSON and byte files, or null if they are not compressed.</summary>
    protected abstract int? GzipLevel { get; }

    protected static bool IsName(string text, string punctuation) =>
        text is [not '.', ..] && text.All(letter => char.IsAsciiLetterOrDigit(letter) || punctuation.Contains(letter));

    protected static bool IsEndpoint(string text) => text.Length == 0
        || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" });

    protected static OutboundHttp WithProxy(OutboundHttp outbound, string url, string user, string password) => url == ""
        ? outbound
        : outbound with { Proxy = new WebProxy(url) { Credentials = user == "" ? null : new NetworkCredential(user, password) } };

    /// <summary>Throws for the checks that have failed, together with those of the shared settings.</summary>
    protected void Require(string format, string compressionSetting, (bool Valid, string Setting, string Message)[] checks)
    {
        checks =
        [
            .. checks,
            (IsName("x" + Options.BytesExtension, "-._"), "format.bytearray.extension", "Expected an extension, such as .bin."),
            (GzipLevel is null || StorageSinkOptions.SimpleName(format) is "JsonFormat" or "ByteArrayFormat", compressionSetting,
                "It applies only to JSON and byte files. Use avro.codec or parquet.codec."),
        ];
        var errors = from check in checks where !check.Valid select new PluginSettingError(check.Setting, check.Message);
        if (errors.Any())
        {
            throw new PluginSettingsException([.. errors]);
        }
    }

    protected FileLayout CreateLayout(string format, string keysFormat, string headersFormat, int partBytes)
    {
        var hasDeadLetters = Worker("errors.deadletterqueue.topic.name").Length > 0
            && Worker("errors.tolerance").Equals("all", StringComparison.OrdinalIgnoreCase);
        return new(Options, CreateFormat(format, "", "value"))
        {
            Keys = Options.StoreKeys ? CreateFormat(keysFormat, ".keys", "key") : null,
            Headers = Options.StoreHeaders ? CreateFormat(headersFormat, ".headers", "headers") : null,
            TombstoneDirectory = StoragePath.CheckSetting("tombstone.encoded.partition", Options.TombstoneDirectory),
            ReportsIgnoredTombstones = Options.ReportTombstones && hasDeadLetters,
            PartBytes = Math.Min(partBytes, MaxPartBytes),
        };

        string Worker(string setting) => Context.ConnectorSettings.GetValueOrDefault(setting)?.Trim() ?? "";
    }

    /// <param name="place">The bucket or the container, for messages.</param>
    protected IStagingStore CreateStore(FileLayout layout, IBucketClient client, string place, int retries, Backoff backoff)
    {
        var policy = new RequestPolicy
        {
            MaxRetries = retries,
            Backoff = backoff,
            Timeout = Options.RequestTimeout,
            TimeoutSetting = "store.request.timeout.ms",
            Describe = (action, reason) => $"Failed to {action} in {place}: {reason}",
            Outage = (message, cause) => new RetriableConnectException(message, cause) { RetryAfter = Options.RetryBackoff },
        };
        return new BucketStore(new(client, policy), layout, Options.KeepsObjects, Context.Logger);
    }

    private OutputFormat CreateFormat(string javaClass, string infix, string column)
    {
        var codec = Options.ParquetCodec switch { "none" or "uncompressed" => "", "gzip" => ".gz", "brotli" => ".br", var id => "." + id };

        // Bound options are trimmed, and a separator is often white space.
        var separator = Context.ConnectorSettings.GetValueOrDefault("format.bytearray.separator") ?? Options.BytesSeparator ?? "\n";
        var format = StorageSinkOptions.SimpleName(javaClass) switch
        {
            "JsonFormat" => Options.JsonFormat(GzipLevel),
            "AvroFormat" => Options.AvroFormat(),
            "ParquetFormat" => Options.ParquetFormat(codec + ".parquet", column, Context),
            _ => LineFileEncoder.Bytes(Options.BytesExtension, separator, GzipLevel),
        };
        return format with { Extension = infix + format.Extension };
    }
}
