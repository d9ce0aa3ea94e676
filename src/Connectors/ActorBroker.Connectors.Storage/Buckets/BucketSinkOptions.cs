using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.Buckets;

/// <summary>The settings that the S3 and Azure Blob sinks share.</summary>
internal abstract class BucketSinkOptions : StorageSinkOptions
{
    [Setting("enable.conditional.writes", "Whether existing objects are kept if offsets repeat. With false, they are overwritten.",
        Group = "Objects")]
    public bool KeepsObjects { get; init; } = true;

    [Setting("format.bytearray.extension", "The extension of byte files.", Group = "Format", Importance = SettingImportance.Low)]
    public string BytesExtension { get; init; } = ".bin";

    [Setting("format.bytearray.separator", "What follows each record in byte files. The default is a newline.", Group = "Format",
        Importance = SettingImportance.Low)]
    public string? BytesSeparator { get; init; }

    [Setting("store.kafka.keys", "Whether keys are written to .keys files.", Group = "Format")]
    public bool StoreKeys { get; init; }

    [Setting("store.kafka.headers", "Whether headers are written to .headers files.", Group = "Format")]
    public bool StoreHeaders { get; init; }

    [Setting("tombstone.encoded.partition", "The directory for the keys of tombstones.", Group = "Layout")]
    public string TombstoneDirectory { get; init; } = "tombstone";

    [Setting("report.null.values.to.dlq", "Whether ignored tombstones go to the dead-letter topic, if there is one.", Group = "Format")]
    public bool ReportTombstones { get; init; } = true;
}
