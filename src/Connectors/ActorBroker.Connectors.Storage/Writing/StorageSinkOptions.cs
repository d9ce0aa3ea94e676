using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Connectors.Storage.Formats;

namespace ActorBroker.Connectors.Storage.Writing;

internal enum StoredTombstones
{
    Fail,
    Ignore,
    Write,
}

internal enum FileSchemaPolicy
{
    None,
    Backward,
    Forward,
    Full,
}

/// <summary>The settings that the S3 and HDFS sinks share.</summary>
[FixedSetting("directory.delim", "/")]
[IgnoredSettings(IgnoreReasons.License, "confluent.license*", "confluent.topic*")]
[IgnoredSettings("The worker's connect.task-shutdown-timeout applies.", "shutdown.timeout.ms")]
[IgnoredSettings("Each directory keeps its own open file.", "rotate.file.on.partition.change")]
[IgnoredSettings("It concerns only Hive.", "schema.generator.class")]
[IgnoredSettings(IgnoreReasons.Tuning, "schemas.cache.config", "schema.cache.size")]
internal abstract class StorageSinkOptions
{
    private const string Partitioners = "io.confluent.connect.storage.partitioner.";
    private const string HdfsPartitioners = "io.confluent.connect.hdfs.partitioner.";

    [Setting("flush.size", "The number of records of a partition after which its files are closed.", Min = 1, Group = "Rotation")]
    public required int FlushSize { get; init; }

    [Setting("rotate.interval.ms", "Closes files that span this much record time, or are this old. -1: never.", Group = "Rotation")]
    public long RotateIntervalMs { get; init; } = -1;

    [Setting("rotate.schedule.interval.ms", "Closes files at multiples of this time since midnight. -1: never.", Group = "Rotation")]
    public long RotateScheduleMs { get; init; } = -1;

    [Setting("max.open.files.per.partition", "Closes a partition's files before it opens more directories. -1: no limit.",
        Aliases = ["partitioner.max.open.files"], Group = "Rotation", Importance = SettingImportance.Low)]
    public int MaxOpenDirectories { get; init; } = -1;

    [Setting("schema.compatibility", "Which schema versions are projected into the open file. Others start a file.", Group = "Rotation")]
    public FileSchemaPolicy SchemaPolicy { get; init; }

    [Setting("topics.dir", "The directory that contains a directory for each topic.", Group = "Layout")]
    public string TopicsDirectory { get; init; } = "topics";

    [Setting("partitioner.class", "How the directory of a record is chosen.", Group = "Layout", OneOf =
    [
        Partitioners + "DefaultPartitioner", Partitioners + "FieldPartitioner", Partitioners + "TimeBasedPartitioner",
        Partitioners + "DailyPartitioner", Partitioners + "HourlyPartitioner",
        HdfsPartitioners + "DefaultPartitioner", HdfsPartitioners + "FieldPartitioner", HdfsPartitioners + "TimeBasedPartitioner",
        HdfsPartitioners + "DailyPartitioner", HdfsPartitioners + "HourlyPartitioner",
    ])]
    public string Partitioner { get; init; } = Partitioners + "DefaultPartitioner";

    [Setting("partition.field.name", "For FieldPartitioner, the fields that name the directories.", Group = "Layout")]
    public IReadOnlyList<string> PartitionFields { get; init; } = [];

    [Setting("path.format", "For TimeBasedPartitioner, the directory as a Joda pattern: 'year'=YYYY/'month'=MM.", Group = "Layout")]
    public string PathFormat { get; init; } = "";

    [Setting("partition.duration.ms", "For TimeBasedPartitioner, the time that a directory covers.", Group = "Layout")]
    public long PartitionDurationMs { get; init; } = -1;

    [Setting("timezone", "The time zone of directory names and scheduled rotation, such as Europe/Paris.", Group = "Layout")]
    public string TimeZone { get; init; } = "UTC";

    [Setting("locale", "The language of month and day names in path.format. Only English names are available.", Group = "Layout")]
    public string Locale { get; init; } = "en";

    [Setting("timestamp.extractor", "Where a record's time comes from.", OneOf = ["Wallclock", "Record", "RecordField"], Group = "Layout")]
    public string TimestampExtractor { get; init; } = "Wallclock";

    [Setting("timestamp.field", "For RecordField, the field with a date, a timestamp, a number or ISO 8601 text.", Group = "Layout")]
    public string TimestampField { get; init; } = "timestamp";

    [Setting("timestamp.field.unit", "The unit of a number whose schema gives none. The default is milliseconds.",
        Group = "Layout", OneOf = ["days", "seconds", "milliseconds", "microseconds", "nanoseconds"])]
    public string? TimestampUnit { get; init; }

    [Setting("native.types", "Writes Debezium's dates and times as Parquet's, and decimals that Parquet cannot hold as text.",
        Group = "Format")]
    public bool NativeTypes { get; init; }

    [Setting("file.delim", "The separator in file names.", Group = "Layout", Importance = SettingImportance.Low)]
    public string FileDelimiter { get; init; } = "+";

    [Setting("filename.offset.zero.pad.width", "The minimum digits of an offset in a file name.", Min = 0, Max = 40, Group = "Layout",
        Importance = SettingImportance.Low)]
    public int OffsetWidth { get; init; } = 10;

    [Setting("behavior.on.null.values", "What happens to a tombstone. Writing it needs store.kafka.keys.", Group = "Format")]
    public StoredTombstones Tombstones { get; init; }

    [Setting("avro.codec", "The compression of Avro files.", OneOf = ["null", "deflate", "snappy", "zstandard"], Group = "Format")]
    public string AvroCodec { get; init; } = "null";

    [Setting("parquet.codec", "The compression of Parquet files.", OneOf = ["none", "uncompressed", "snappy", "gzip", "brotli", "zstd"],
        Group = "Format")]
    public string ParquetCodec { get; init; } = "snappy";

    [Setting("json.decimal.format", "How JSON files hold a Decimal.", OneOf = ["BASE64", "NUMERIC"], Group = "Format")]
    public string JsonDecimals { get; init; } = "BASE64";

    [Setting("replace.null.with.default", "Whether a null is written as its default. If unset, it is, except in change events.",
        Group = "Format")]
    public bool? ReplaceNulls { get; init; }

    [Setting("connect.meta.data", "Whether Avro schemas get connect.* properties.", Group = "Format", Importance = SettingImportance.Low)]
    public bool ConnectMetaData { get; init; } = true;

    [Setting("enhanced.avro.schema.support", "Whether Avro enums stay enums.", Group = "Format", Importance = SettingImportance.Low)]
    public bool EnhancedAvro { get; init; } = true;

    [Setting("scrub.invalid.names", "Whether names that Avro forbids are rewritten.", Group = "Format", Importance = SettingImportance.Low)]
    public bool ScrubInvalidNames { get; init; }

    [Setting("allow.optional.map.keys", "Whether optional string keys form an Avro map.", Group = "Format",
        Importance = SettingImportance.Low)]
    public bool AllowOptionalMapKeys { get; init; }

    [Setting("retry.backoff.ms", "The delay before the task retries an unavailable store.", Min = 0, Group = "Connection")]
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromSeconds(5);

    [Setting("store.request.timeout.ms", "The timeout of one request to the store.", Min = 1, Max = int.MaxValue, Group = "Connection")]
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(60);

    public static string SimpleName(string javaClass) => javaClass[(javaClass.LastIndexOf('.') + 1)..];

    public OutputFormat AvroFormat() => AvroFileEncoder.Format(AvroCodec, new AvroMappingOptions
    {
        ConnectMetaData = ConnectMetaData,
        EnhancedSchemaSupport = EnhancedAvro,
        ScrubInvalidNames = ScrubInvalidNames,
        AllowOptionalMapKeys = AllowOptionalMapKeys,
        IgnoreDefaultForNullables = !ReplaceNulls,
        RepairsDecimals = true,
    });

    public OutputFormat JsonFormat(int? gzipLevel) =>
        LineFileEncoder.Json(new() { NumericDecimals = JsonDecimals == "NUMERIC", ReplaceNullWithDefault = ReplaceNulls }, gzipLevel);

    public OutputFormat ParquetFormat(string extension, string column, PluginContext context) =>
        new(extension, schema =>
            new ParquetFileEncoder(schema, column, ParquetCodec, new(ReplaceNulls, NativeTypes), context.BufferLimitBytes / 4));
}
