using ActorBroker.Azure.Nodes;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>What the Service Bus links of one connection share.</summary>
internal sealed class BusConnection(ConnectionErrors errors, int maxMessageBytes, TierLimits? tier)
{
    private readonly Dictionary<(Guid Entity, string Id), (string Link, QueueReceiver Receiver)> sessions = [];

    public ConnectionErrors Errors => errors;

    public DeclaredTransactions Transactions { get; } = new(maxMessageBytes, tier);

    /// <inheritdoc cref="Messages.DeliveryStamp.NeedsDotNetTypes"/>
    public bool NeedsDotNetTypes { get; set; }

    /// <summary>Gets the sources whose clients settle without waiting for the result.</summary>
    public HashSet<ReceiverSource> SettlingFirst { get; } = [];

    /// <summary>Completes when the settlements that the client has sent to an entity without waiting are stored.</summary>
    /// <remarks>Python's SDK defers a message that way, and can then ask the management node for it immediately.</remarks>
    public Task WhenSettledAsync(QueueDefinition entity) => SettlingFirst.Count == 0
        ? Task.CompletedTask
        : Task.WhenAll([.. SettlingFirst.Where(source => source.Queue.Id == entity.Id).Select(static source => source.WhenSettledAsync())]);

    public void AddSession(string id, string link, QueueReceiver receiver) => sessions[(receiver.Queue.Id, id)] = (link, receiver);

    /// <summary>Removes a session, unless another link has locked it meanwhile.</summary>
    public void RemoveSession(string id, QueueReceiver receiver)
    {
        if (sessions.GetValueOrDefault((receiver.Queue.Id, id)).Receiver == receiver)
        {
            sessions.Remove((receiver.Queue.Id, id));
        }
    }

    /// <summary>Returns the id of the session that a link has locked; null if it has none.</summary>
    public string? FindSessionId(QueueDefinition entity, string? link) => link is null || entity.Bus?.RequiresSession != true
        ? null
        : sessions.FirstOrDefault(one => one.Key.Entity == entity.Id && one.Value.Link == link).Key.Id;

    /// <summary>Returns the receiver that has locked a session.</summary>
    /// <param name="link">The name of the receiver's link, if the client has stated it.</param>
    public QueueReceiver FindSession(QueueDefinition entity, string id, string? link) =>
        sessions.TryGetValue((entity.Id, id), out var owner) && (link is null or "" || link == owner.Link)
            ? owner.Receiver
            : throw new QueueException(QueueError.SessionLockLost, $"The lock of the session '{id}' is lost. Accept the session again.");
}
