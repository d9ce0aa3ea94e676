using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Retained;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>The actor that hosts a share of a node's connections and their sessions.</summary>
/// <remarks>
/// An exception in a session's code ends only that connection. Any other restarts the share, which ends all of its connections. In both
/// cases the stored sessions stay as they were.
/// </remarks>
internal sealed class SessionShare
{
    private readonly EngineParts parts;
    private readonly Queue<ClientConnection> awake = [];
    private BlockRouter router = new();
    private long tickedMs;
    private bool isStopping;

    /// <param name="shares">The number of the node's shares.</param>
    public SessionShare(EngineParts parts, ShareLink link, IActorHost actors, int shares)
    {
        this.parts = parts;
        Context = parts.Context.CreateSibling(Restart);
        Mailbox = link.IsInEngine ? actors.Nest(parts.Mailbox, EndTurn, Restart) : actors.Spawn("mqtt sessions", EndTurn, Restart);
        Mailbox.ResumesAwaits = true;
        Engine = new(parts, link, Mailbox, shares);
        Reader = parts.Store.CreateReader(Context, () => Tail, Engine.LocateAsync);
    }

    public SerialMailbox Mailbox { get; }

    public EngineContext Context { get; }

    public EngineClient Engine { get; }

    public BacklogReader Reader { get; private set; }

    /// <summary>Gets or sets the positions below which this share has routed every record.</summary>
    public TailPositions Tail { get; set; } = new([], [], []);

    /// <inheritdoc cref="CoordinatorClient.HasTopics"/>
    public bool HasTopics { get; private set; }

    public RetainedMessages Retained => parts.Retained;

    /// <inheritdoc cref="EngineParts.Statistics"/>
    public MqttMessage[] Statistics => parts.Statistics;

    public TopicRules Rules => parts.Rules;

    public PermissionIndex Permissions => parts.Permissions;

    /// <summary>Gets the connections by number, until they are closed and their last messages are stored.</summary>
    public Dictionary<long, ClientConnection> Connections { get; } = [];

    public IEnumerable<ClientSession> Connected =>
        Connections.Values.Where(static one => one.IsOpen).Select(static one => one.Session).OfType<ClientSession>();

    /// <inheritdoc cref="BlockRouter.Subscriptions"/>
    public FilterIndex<ActiveSubscription> Subscriptions => router.Subscriptions;

    public ClientConnection Accept(IClientPort port)
    {
        var connection = new ClientConnection(this, port);
        if (isStopping)
        {
            connection.Close(ReasonCode.ServerShuttingDown, "the node is stopping");
        }

        return connection;
    }

    /// <summary>Queues a connection for the end of the turn.</summary>
    public void Wake(ClientConnection connection) => awake.Enqueue(connection);

    /// <summary>Passes on a message of the coordinator.</summary>
    public void Notify(long number, NodeMessage message) =>
        Connections.GetValueOrDefault(number)?.Guard(connection => connection.OnCoordinator(message));

    /// <summary>Offers new records to the sessions.</summary>
    public void Apply(int stream, LogBlock block, TailPositions after)
    {
        try
        {
            router.Route(block.Messages);
            Reader.Cache.Offer(stream, block);
        }
        finally
        {
            Tail = after;
        }
    }

    /// <param name="isCutOff">Whether the node cannot reach the cluster.</param>
    public void Tick(bool hasTopics, bool isCutOff)
    {
        HasTopics = hasTopics;
        Context.Tick();
        if (Context.UptimeMs - tickedMs < ClientConnection.TickMs)
        {
            return;
        }

        tickedMs = Context.UptimeMs;
        foreach (var connection in Connections.Values)
        {
            connection.Guard(static one => one.Tick());
            if (isCutOff && connection.Session is not null)
            {
                connection.Close(ReasonCode.ServerBusy, "this node cannot reach the cluster; use another one");
            }
        }
    }

    /// <summary>Closes all connections, and returns whether they have ended within the timeout.</summary>
    public Task<bool> StopAsync(int timeoutMs)
    {
        isStopping = true;
        foreach (var connection in Connections.Values)
        {
            connection.Close(ReasonCode.ServerShuttingDown, "the node is stopping");
        }

        return Context.UntilAsync(() => Connections.Count == 0, timeoutMs);
    }

    private void EndTurn()
    {
        while (awake.TryDequeue(out var connection))
        {
            connection.EndTurn();
        }

        Context.EndTurn();
        Engine.EndTurn();
    }

    private void Restart(Exception error)
    {
        MqttTrace.ShareFailed(Context.Logger, Connections.Count, error);
        router = new();
        Reader = parts.Store.CreateReader(Context, () => Tail, Engine.LocateAsync);
        foreach (var connection in Connections.Values)
        {
            connection.Abort();
        }

        Mailbox.Post();
    }
}

internal sealed class ActiveSubscription(SessionOutbox outbox, MqttSubscription value)
{
    public SessionOutbox Outbox => outbox;

    public MqttSubscription Value { get; set; } = value;

    /// <summary>Gets or sets whether the backlog may have messages of this subscription.</summary>
    public bool HasMatched { get; set; }
}
