using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.Hdfs;

[Plugin("io.confluent.connect.hdfs.HdfsSinkConnector", "io.confluent.connect.hdfs3.Hdfs3SinkConnector")]
internal sealed class HdfsSinkConnector : StorageSink<HdfsSinkOptions>
{
    private const int SecureWebPort = 9871;

    private Uri[] nameNodes = [];

    public override FileLayout CreateLayout()
    {
        nameNodes = [.. Options.Urls.DefaultIfEmpty("").Select(ToWebUrl)];
        if (nameNodes.DistinctBy(static url => url.AbsolutePath.TrimEnd('/')).Count() > 1)
        {
            throw new PluginSettingsException("hdfs.url", "All name nodes must have the same path.");
        }

        CheckPath("topics.dir", Options.TopicsDirectory);
        CheckPath("logs.dir", Options.LogsDirectory);
        CheckPath("path.format", Options.PathFormat);
        var format = StorageSinkOptions.SimpleName(Options.Format) switch
        {
            "JsonFormat" => Options.JsonFormat(gzipLevel: null),
            "AvroFormat" => Options.AvroFormat(),
            "ParquetFormat" => Options.ParquetFormat(".parquet", "value", Context),
            _ => LineFileEncoder.Text(),
        };
        return new(Options, format) { NamesLastOffset = true };
    }

    public override IStagingStore CreateStore(FileLayout layout) =>
        new HdfsStore(new(nameNodes, Options, Context.CreateStoreHttp()), layout, Options.LogsDirectory, Context.ConnectorName);

    private static void CheckPath(string setting, string path)
    {
        if (StoragePath.CheckSetting(setting, path).Contains(':') || path.Contains("${"))
        {
            throw new PluginSettingsException(setting, "HDFS does not allow ':' in names, and ${topic} placeholders are not supported.");
        }
    }

    private Uri ToWebUrl(string text)
    {
        var url = Uri.TryCreate(text, UriKind.Absolute, out var given) && given is { Host: not "", UserInfo: "", Query: "" } ? given : null;
        var (scheme, port) = url?.Scheme switch
        {
            "http" or "https" => (url.Scheme, url.Port),
            "hdfs" => ("http", Options.WebPort),
            "webhdfs" => ("http", url.Port < 0 ? Options.WebPort : url.Port),
            "swebhdfs" => ("https", url.Port < 0 ? SecureWebPort : url.Port),
            _ => throw new PluginSettingsException("hdfs.url", "Expected URLs such as webhdfs://namenode:9870, without a user or a query."),
        };
        return new UriBuilder(url) { Scheme = scheme, Port = port }.Uri;
    }
}
