using ActorBroker.Mqtt.Coordination;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Retained;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Engine;

/// <summary>Everything that one node does for MQTT, without I/O of its own. See docs/internals/mqtt.md.</summary>
/// <remarks>
/// Its host calls it from one <see cref="SynchronizationContext"/>: <see cref="Tick"/> every <see cref="EngineContext.TickMs"/>, and
/// <see cref="EndTurn"/> after each group of events.
/// </remarks>
internal sealed class MqttEngine
{
    private const int RetainedSweepMs = 10_000;

    private readonly IMqttCluster cluster;
    private readonly MessageStore store;
    private readonly RetainedSnapshots snapshots;
    private long tickedMs;
    private long sweptMs;
    private bool isStarted;
    private bool isStopping;

    public MqttEngine(EngineContext context, IMqttCluster cluster, IMessageLogs logs)
    {
        (Context, this.cluster, store, Retained) = (context, cluster, new(context, logs, Apply), new(context));
        (Sessions, snapshots) = (new(context, cluster, store, Retained), new(context, cluster, store.Tail, Retained));
    }

    public EngineContext Context { get; }

    public SessionServices Sessions { get; }

    public RetainedMessages Retained { get; }

    /// <summary>Gets the coordinator if it runs on this node.</summary>
    public SessionCoordinator? Coordinator { get; private set; }

    public IEnumerable<string> Problems => store.Tail.Problems.Concat(Coordinator?.Problems ?? []).Concat(new[]
    {
        snapshots.Problem,
        Sessions.Coordinator.IsCutOff
            ? $"clients cannot connect, because the leader of {Context.Options.SessionTopic} is unreachable"
            : null,
        Context.Counters.InvalidRecords is > 0 and var count
            ? $"{count} record(s) of the MQTT service's topics were invalid and skipped"
            : null,
        Retained.Count >= Context.Options.MaxRetainedMessages ? "the retained messages are at mqtt.max-retained-messages" : null,
        Retained.Bytes >= Context.Options.MaxRetainedBytes * 0.95 ? "the retained messages are near mqtt.max-retained-size" : null,
        Coordinator?.Sessions.Count >= Context.Options.MaxSessions
            ? "new clients are refused, because the sessions are at mqtt.max-sessions"
            : null,
    }.OfType<string>());

    /// <summary>Joins the cluster. Until then, the engine only reads CONNECT packets.</summary>
    public void Start()
    {
        isStarted = true;
        Context.Run(snapshots.RunAsync());
        Tick();
    }

    public ClientConnection Accept(IClientPort port)
    {
        var connection = new ClientConnection(Sessions, port);
        if (isStopping)
        {
            connection.Close(ReasonCode.ServerShuttingDown, "the node is stopping");
        }

        return connection;
    }

    /// <summary>Accepts a connection from an engine, and returns the receiver of its messages.</summary>
    public Action<NodeMessage> Accept(INodeChannel channel)
    {
        Action<NodeMessage>? next = null;
        return message =>
        {
            if (next is not null)
            {
                next(message);
                return;
            }

            next = message is NodeHello hello && Lead() is { } coordinator ? coordinator.Accept(channel, hello) : null;
            if (message is OperatorRequest request)
            {
                new OperatorQueries(this).Serve(request, channel);
            }
            else if (next is null)
            {
                channel.Send(new LinkClosed());
            }

            next ??= static _ => { };
        };
    }

    public void Tick()
    {
        Context.Tick();
        Lead()?.Tick();
        Sessions.Coordinator.Tick(isActive: isStarted);
        if (Context.UptimeMs - tickedMs >= ClientConnection.TickMs)
        {
            tickedMs = Context.UptimeMs;
            var isCutOff = Sessions.Coordinator.IsCutOff || !cluster.IsReady;
            foreach (var connection in Sessions.Connections.Values)
            {
                connection.Tick();
                if (isCutOff && connection.Session is not null)
                {
                    connection.Close(ReasonCode.ServerBusy, "this node cannot reach the cluster; use another one");
                }
            }
        }

        if (Context.UptimeMs - sweptMs >= RetainedSweepMs)
        {
            sweptMs = Context.UptimeMs;
            Retained.RemoveExpired();
        }
    }

    public void EndTurn()
    {
        Sessions.EndTurn();
        Context.EndTurn();
    }

    /// <summary>Closes all connections, and completes when their ends are stored or the time is up.</summary>
    public async Task StopAsync(int timeoutMs)
    {
        isStopping = true;
        foreach (var connection in Sessions.Connections.Values)
        {
            connection.Close(ReasonCode.ServerShuttingDown, "the node is stopping");
        }

        await Context.UntilAsync(() => Sessions.Connections.Count == 0 && Sessions.Coordinator.IsIdle, timeoutMs);
        Sessions.Coordinator.Close();
    }

    private SessionCoordinator? Lead()
    {
        if (isStarted && Coordinator is null && cluster.TryLead(Context.Options.SessionTopic) is { } log)
        {
            Context.Run(CoordinateAsync(new(Context, cluster, store, log)));
        }

        return Coordinator;
    }

    private async Task CoordinateAsync(SessionCoordinator coordinator)
    {
        Coordinator = coordinator;
        await coordinator.RunAsync();
        Coordinator = null;
    }

    private void Apply(LogStream stream, LogBlock block)
    {
        if (block.IsGone && Sessions.Subscriptions.Count > 0)
        {
            Context.Counters.Drop(MessageDrop.Retention, block.End - block.Start);
            MqttTrace.RecordsLost(Context.Logger, block.Start, block.End - 1, $"{stream.ToPartition()}");
        }

        foreach (var message in block.Messages)
        {
            // Write access to one Kafka topic must not replace the retained messages of another.
            if (message.Retain && ((Retained.Find(message.Topic)?.KafkaTopic ?? stream.Topic) == stream.Topic
                || Sessions.Rules.KafkaTopicOf(message.Topic) == stream.Topic))
            {
                Retained.Apply(message);
            }

            Sessions.Route(message);
        }

        Coordinator?.Apply(stream.Number, block);
        store.Cache.Offer(stream.Number, block);
    }
}
