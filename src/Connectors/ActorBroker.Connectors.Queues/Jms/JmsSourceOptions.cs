using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;

namespace ActorBroker.Connectors.Queues.Jms;

/// <summary>The settings that the ActiveMQ and IBM MQ sources share.</summary>
[FixedSetting("jms.subscription.shared", "false")]
[FixedSetting("character.encoding", "UTF-8")]
[FixedSetting("use.permissive.schema", "false")]
[IgnoredSettings("A message is always acknowledged after Kafka has it.", "jms.session.acknowledge.mode", "jms.session.transacted")]
[IgnoredSettings("Use tasks.max.", "receiver.threads")]
[IgnoredSettings("The task does not poll: messages are sent as soon as they arrive.", "max.poll.duration", "jms.receive.block.duration")]
internal abstract class JmsSourceOptions : QueueOptions
{
    [Setting("jms.destination.name", "The queue or topic to read.")]
    public required string Destination { get; init; }

    [Setting("jms.destination.type", "The kind of destination.", OneOf = ["queue", "topic"], Importance = SettingImportance.High)]
    public string DestinationType { get; init; } = "queue";

    [Setting("jms.message.selector", "A JMS selector that the broker applies.")]
    public string Selector { get; init; } = "";

    [Setting("jms.subscription.durable", "Whether the broker keeps a topic's messages while the task is stopped.")]
    public bool IsDurable { get; init; }

    [Setting("jms.subscription.name", "The name of the durable subscription.")]
    public string SubscriptionName { get; init; } = "";

    [Setting("jms.client.id", "The client id that owns the durable subscription. The default is the connector's name.")]
    public string ClientId { get; init; } = "";

    [Setting("max.pending.messages", "The maximum number of unacknowledged messages.", Min = 1)]
    public int MaxPending { get; init; } = 4096;

    [Setting("max.retry.time", "How long to keep reconnecting before the task fails, in milliseconds.", Min = 0)]
    public TimeSpan MaxRetryTime { get; init; } = TimeSpan.FromHours(1);
}
