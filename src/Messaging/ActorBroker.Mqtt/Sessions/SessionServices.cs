using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Retained;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>What the connections of one node share.</summary>
internal sealed class SessionServices
{
    private readonly List<SessionOutbox> matched = [];
    private readonly Queue<ClientConnection> awake = [];

    public SessionServices(EngineContext context, IMqttCluster cluster, MessageStore store, RetainedMessages retained)
    {
        (Context, Store, Retained, Writers, Rules) = (context, store, retained, new(context, store), new(context.Options));
        Permissions = [.. context.Options.Permissions.Select(MqttPermission.Parse).OfType<MqttPermission>()];
        Coordinator = new(context, cluster, store.Tail, (number, message) => Connections.GetValueOrDefault(number)?.OnCoordinator(message));
    }

    public EngineContext Context { get; }

    public MessageStore Store { get; }

    public MessageWriters Writers { get; }

    public RetainedMessages Retained { get; }

    public CoordinatorClient Coordinator { get; }

    public TopicRules Rules { get; }

    public MqttPermission[] Permissions { get; }

    /// <summary>Gets the open connections by number.</summary>
    public Dictionary<long, ClientConnection> Connections { get; } = [];

    /// <summary>Gets the subscriptions of the connected clients, apart from the shared ones.</summary>
    public FilterIndex<ActiveSubscription> Subscriptions { get; } = new();

    /// <summary>Queues a connection for the end of the turn.</summary>
    public void Wake(ClientConnection connection) => awake.Enqueue(connection);

    public void EndTurn()
    {
        while (awake.TryDequeue(out var connection))
        {
            connection.EndTurn();
        }
    }

    /// <summary>Offers a new record to each session with a matching subscription, once.</summary>
    public void Route(MqttMessage message)
    {
        foreach (var matching in Subscriptions.Match(message.Topic))
        {
            foreach (var subscription in matching)
            {
                if (subscription.Outbox.Select(subscription.Value, message))
                {
                    matched.Add(subscription.Outbox);
                }
            }
        }

        foreach (var outbox in matched)
        {
            outbox.OfferSelected(message);
        }

        matched.Clear();
    }
}

internal sealed class ActiveSubscription(SessionOutbox outbox, MqttSubscription value)
{
    public SessionOutbox Outbox => outbox;

    public MqttSubscription Value { get; set; } = value;
}
