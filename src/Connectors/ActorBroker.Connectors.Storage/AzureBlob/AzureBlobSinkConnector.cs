using ActorBroker.AzureBlob;
using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Buckets;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Connectors.Storage.AzureBlob;

[Plugin("io.confluent.connect.azure.blob.AzureBlobStorageSinkConnector")]
internal sealed class AzureBlobSinkConnector : BucketSink<AzureBlobSinkOptions>
{
    protected override int? GzipLevel => Options.Compression == "gzip" ? -1 : null;

    private AzureBlobOptions Account => new()
    {
        AccountName = Options.Account,
        AccountKey = Options.Key == "" ? null : new(Options.Key),
        SasToken = Options.SasToken == "" ? null : new(Options.SasToken),
        Endpoint = Options.Url == "" ? null : Options.Url,
    };

    public override FileLayout CreateLayout()
    {
        Require(Options.Format, "az.compression.type",
        [
            (IsName(Options.Container, "-"), "azblob.container.name", "Expected only the container's name. Put a prefix in topics.dir."),
            (IsEndpoint(Options.ProxyUrl), "azblob.proxy.url", Endpoint),
            .. Account.Check(Context.AllowsAmbientCredentials).Select(static rule =>
                (false, rule.Key == "endpoint" ? "store.url" : "azblob." + rule.Key.Replace('-', '.'), rule.Problem)),
        ]);
        return CreateLayout(Options.Format, Options.KeysFormat, Options.HeadersFormat, Options.BlockBytes);
    }

    public override IStagingStore CreateStore(FileLayout layout)
    {
        var outbound = WithProxy(Context.CreateStoreHttp(), Options.ProxyUrl, Options.ProxyUser, Options.ProxyPassword);
        var client = new AzureBucketClient(Options.Container, Account, outbound);
        var backoff = new Backoff(Options.FirstBackoffMs, Options.RetryType == "FIXED" ? Options.FirstBackoffMs : Options.MaxBackoffMs);
        return CreateStore(layout, client, $"container {Options.Container}", Options.Retries, backoff);
    }
}
