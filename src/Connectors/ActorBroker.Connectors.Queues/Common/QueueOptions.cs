using ActorBroker.Connect;

namespace ActorBroker.Connectors.Queues.Common;

/// <summary>The settings of every queue source.</summary>
[FixedSetting("confluent.license", "", Advice = NoLicense)]
[FixedSetting("confluent.topic", Advice = NoLicense)]
[FixedSetting("confluent.topic.bootstrap.servers", Advice = NoLicense)]
[FixedSetting("confluent.topic.replication.factor", Advice = NoLicense)]
internal abstract class QueueOptions
{
    private const string NoLicense = "Remove it: this connector needs no license.";

    [Setting("kafka.topic", "The topic to write to.")]
    public required string Topic { get; init; }

    [Setting("batch.size", "The maximum number of messages in a batch.", Min = 1)]
    public int BatchSize { get; init; } = 1024;
}
