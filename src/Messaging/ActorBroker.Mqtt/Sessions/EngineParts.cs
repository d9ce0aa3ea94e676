using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Retained;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>What exists once for all sessions of a node. It belongs to the engine's actor, unless it is immutable or thread-safe.</summary>
internal sealed record EngineParts(
    EngineContext Context, SerialMailbox Mailbox, MessageStore Store, RetainedMessages Retained, CoordinatorClient Coordinator)
{
    public MessageWriters Writers { get; } = new(Context, Store);

    /// <summary>Gets or sets the messages below $SYS. Each array is immutable, and has the same topics in the same order.</summary>
    public MqttMessage[] Statistics { get; set; } = [];

    public TopicRules Rules => Coordinator.Rules;

    public PermissionIndex Permissions { get; } = PermissionIndex.Of(Context.Options);
}
