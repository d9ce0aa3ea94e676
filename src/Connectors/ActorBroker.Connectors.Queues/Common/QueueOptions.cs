using ActorBroker.Connect;

namespace ActorBroker.Connectors.Queues.Common;

/// <summary>The settings of every queue source.</summary>
[IgnoredSettings(IgnoreReasons.License, "confluent.license*", "confluent.topic*")]
internal abstract class QueueOptions
{
    [Setting("kafka.topic", "The topic to write to.")]
    public required string Topic { get; init; }

    [Setting("batch.size", "The maximum number of messages in a batch.", Min = 1)]
    public int BatchSize { get; init; } = 1024;
}
