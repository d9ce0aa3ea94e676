using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Buckets;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.AzureBlob;

[FixedSetting("storage.class", "io.confluent.connect.azure.blob.storage.AzureBlobStorage")]
[IgnoredSettings("store.request.timeout.ms applies.", "azblob.connection.timeout.ms")]
[IgnoredSettings("The sink reads only what it has just written, from the primary.", "azblob.retry.secondary.host")]
internal sealed class AzureBlobSinkOptions : BucketSinkOptions
{
    private const string Avro = "io.confluent.connect.azure.blob.format.avro.AvroFormat";
    private const string Json = "io.confluent.connect.azure.blob.format.json.JsonFormat";
    private const string Parquet = "io.confluent.connect.azure.blob.format.parquet.ParquetFormat";
    private const string Bytes = "io.confluent.connect.azure.blob.format.bytearray.ByteArrayFormat";

    [Setting("azblob.account.name", "The storage account.", Group = "Connection")]
    public required string Account { get; init; }

    [Setting("azblob.account.key", "The account's key.", Secret = true, Group = "Connection", Importance = SettingImportance.High)]
    public string Key { get; init; } = "";

    [Setting("azblob.sas.token", "A shared access signature, instead of the key.", Secret = true, Group = "Connection")]
    public string SasToken { get; init; } = "";

    [Setting("azblob.container.name", "The container, which must exist.", Group = "Connection", Importance = SettingImportance.High)]
    public string Container { get; init; } = "default";

    [Setting("store.url", "The URL of the account's blob service. Empty for Azure's public cloud.", Group = "Connection")]
    public string Url { get; init; } = "";

    [Setting("azblob.proxy.url", "The HTTP proxy, without credentials.", Group = "Connection", Importance = SettingImportance.Low)]
    public string ProxyUrl { get; init; } = "";

    [Setting("azblob.proxy.user", "The proxy's user.",
        Aliases = ["azblob.proxy.username"], Group = "Connection", Importance = SettingImportance.Low)]
    public string ProxyUser { get; init; } = "";

    [Setting("azblob.proxy.password", "The proxy's password.", Secret = true, Group = "Connection", Importance = SettingImportance.Low)]
    public string ProxyPassword { get; init; } = "";

    [Setting("azblob.retry.retries", "How often a request is retried before retry.backoff.ms applies.", Min = 0, Group = "Connection")]
    public int Retries { get; init; } = 3;

    [Setting("azblob.retry.type", "Whether the delay between these retries doubles.",
        OneOf = ["EXPONENTIAL", "FIXED"], Group = "Connection", Importance = SettingImportance.Low)]
    public string RetryType { get; init; } = "EXPONENTIAL";

    [Setting("azblob.retry.backoff.ms", "The delay before the first retry.",
        Min = 0, Group = "Connection", Importance = SettingImportance.Low)]
    public long FirstBackoffMs { get; init; } = 4000;

    [Setting("azblob.retry.max.backoff.ms", "The longest delay before a retry.",
        Min = 0, Group = "Connection", Importance = SettingImportance.Low)]
    public long MaxBackoffMs { get; init; } = 120_000;

    [Setting("azblob.block.size", "The bytes that a file buffers before a block is uploaded.",
        Min = FileLayout.MinPartBytes, Group = "Objects")]
    public int BlockBytes { get; init; } = 25 << 20;

    [Setting("format.class", "The format of the files.", OneOf = [Json, Avro, Parquet, Bytes], Group = "Format")]
    public required string Format { get; init; }

    [Setting("az.compression.type", "The compression of JSON and byte files.", OneOf = ["none", "gzip"], Group = "Format")]
    public string Compression { get; init; } = "none";

    [Setting("keys.format.class", "The format of key files.", OneOf = [Json, Avro, Parquet, Bytes], Group = "Format")]
    public string KeysFormat { get; init; } = Avro;

    [Setting("headers.format.class", "The format of header files.", OneOf = [Json, Avro, Parquet], Group = "Format")]
    public string HeadersFormat { get; init; } = Avro;
}
