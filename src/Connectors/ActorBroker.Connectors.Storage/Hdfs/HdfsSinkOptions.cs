using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.Hdfs;

[FixedSetting("storage.class", Hdfs2 + "storage.HdfsStorage", Hdfs3 + "storage.HdfsStorage")]
[FixedSetting("hdfs.authentication.kerberos", "false", Advice = "Only simple authentication is supported.")]
[FixedSetting("topic.capture.groups.regex", "", Advice = "Use the RegexRouter transform.")]
[FixedSetting("partition.field.format.path", "true")]
[IgnoredSettings("The connector uses WebHDFS, and reads no Hadoop files. List the name nodes in hdfs.url.",
    "hadoop.conf.dir", "hadoop.home")]
[IgnoredSettings("The files are written, but no Hive table is created. Create an external table on the topic's directory.", "hive.*")]
internal sealed class HdfsSinkOptions : StorageSinkOptions
{
    private const string Hdfs2 = "io.confluent.connect.hdfs.";
    private const string Hdfs3 = "io.confluent.connect.hdfs3.";

    [Setting("hdfs.url", "The name nodes, as hdfs://, webhdfs://, swebhdfs://, http:// or https:// URLs.", Aliases = ["store.url"],
        Group = "Connection")]
    public required IReadOnlyList<string> Urls { get; init; }

    [Setting("webhdfs.port", "The WebHDFS port for hdfs:// URLs, whose own port is for RPC.", Min = 1, Max = 65535, Group = "Connection")]
    public int WebPort { get; init; } = 9870;

    [Setting("hdfs.user", "The user that writes the files. The default is the user that runs the worker.", Group = "Connection")]
    public string? User { get; init; }

    [Setting("logs.dir", "The directory for the manifests of commits with many files.", Group = "Layout")]
    public string LogsDirectory { get; init; } = "logs";

    [Setting("format.class", "The format of the files.", Group = "Format", Importance = SettingImportance.High, OneOf =
    [
        Hdfs2 + "avro.AvroFormat", Hdfs2 + "json.JsonFormat", Hdfs2 + "parquet.ParquetFormat", Hdfs2 + "string.StringFormat",
        Hdfs3 + "avro.AvroFormat", Hdfs3 + "json.JsonFormat", Hdfs3 + "parquet.ParquetFormat", Hdfs3 + "string.StringFormat",
    ])]
    public string Format { get; init; } = Hdfs2 + "avro.AvroFormat";
}
