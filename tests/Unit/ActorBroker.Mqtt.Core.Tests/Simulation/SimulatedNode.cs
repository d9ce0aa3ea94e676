using System.Runtime.ExceptionServices;
using System.Text.Json;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Engine;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>One run of a node: the real engine and shares, in actors that can be paused or killed, with metadata that lags.</summary>
internal sealed class SimulatedNode : IActorHost, IMqttCluster, ILogger
{
    private readonly SimulatedCluster cluster;
    private readonly Dictionary<string, (int Node, int Epoch)> leaders = [];
    private bool isTickWaiting;

    public SimulatedNode(SimulatedCluster cluster, int id)
    {
        (this.cluster, Id) = (cluster, id);
        var context = new EngineContext(cluster.Options, id, Time.Random.NextInt64(1, 1L << 62), Time, this, Fail)
        {
            ServicesVersion = () => cluster.ServicesVersion,
        };
        Logs = new(cluster);
        Engine = new(context, this, Logs, this, Time.Random.Next(1, 4));
        Post(Engine.Start);
        Tick();
    }

    public int Id { get; }

    public MqttEngine Engine { get; }

    public SimulatedLogs Logs { get; }

    public bool IsDead { get; private set; }

    public long PausedUntilMs { get; set; }

    /// <summary>Gets the actions that break this node's connections. The argument is whether the other side notices.</summary>
    public List<Action<bool>> Links { get; } = [];

    public List<SimulatedSocket> Sockets { get; } = [];

    public IReadOnlyList<int> LiveNodes { get; private set; } = [1, 2, 3];

    public bool IsReady => true;

    private SimulatedTime Time => cluster.Time;

    public static TaskCompletionSource<T> Promise<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Kill(bool closesSockets)
    {
        IsDead = true;
        Links.ToList().ForEach(cut => cut(closesSockets));
        Sockets.ForEach(socket => socket.Break(closesSockets));
    }

    public void Post(Action item) => Engine.Mailbox.Post(item);

    public SerialMailbox Spawn(string name, Action endTurn, Action<Exception> fail) => new SimulatedMailbox(Time, this, endTurn, fail);

    public SerialMailbox Nest(SerialMailbox host, Action endTurn, Action<Exception> fail) => Spawn("", endTurn, fail);

    public (int Node, int Epoch)? FindCoordinator() =>
        leaders.TryGetValue(cluster.Options.SessionTopic, out var leader) && leader.Node > 0 ? leader : null;

    public IStateLog? TryLead(string topic) => leaders.TryGetValue(topic, out var leader) && leader.Node == Id && !IsDead
        ? cluster.StateTopics[topic].Open(leader.Epoch, () => leaders[topic] == leader)
        : null;

    public Task<Dictionary<string, byte[]>> ReadAsync(string topic)
    {
        var result = Promise<Dictionary<string, byte[]>>();
        Time.After(Time.Latency(), () => result.SetResult(new(cluster.StateTopics[topic].Values)));
        return result.Task;
    }

    public INodeChannel Connect(int node, INodeChannel receiver)
    {
        var (target, back) = (cluster.Nodes[node], new Channel(Time, this, receiver.Send));
        var forth = new Channel(Time, target, target.Engine.Accept(back));
        if (target.IsDead)
        {
            Cut(Time.Chance(0.8));
        }
        else if (target != this)
        {
            Links.Add(Cut);
            target.Links.Add(Cut);
        }

        return forth;

        void Cut(bool isNoticed)
        {
            Links.Remove(Cut);
            target.Links.Remove(Cut);
            forth.Cut(isNoticed);
            back.Cut(isNoticed);
        }
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error || cluster.Trace is not null;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        cluster.Trace?.Invoke($"node {Id}: {formatter(state, exception)}");
        if (exception is not (null or InjectedFaultException))
        {
            Fail(exception);
        }
    }

    private void Fail(Exception error) => Time.After(0, () => ExceptionDispatchInfo.Throw(error));

    private void Tick()
    {
        if (IsDead)
        {
            return;
        }

        Time.After(EngineContext.TickMs, Tick);
        if (!isTickWaiting)
        {
            isTickWaiting = true;
            Post(() =>
            {
                isTickWaiting = false;
                if (Time.Chance(0.4))
                {
                    LiveNodes = [.. cluster.Live];
                    cluster.StateTopics.ToList().ForEach(topic => leaders[topic.Key] = topic.Value.Leader);
                }

                Engine.Tick();
            });
        }
    }

    private sealed class Channel(SimulatedTime time, SimulatedNode to, Action<NodeMessage> receive) : INodeChannel
    {
        private readonly SimulatedWire wire = new(time);
        private bool isClosed;

        public void Send(NodeMessage message)
        {
            if (!isClosed)
            {
                isClosed = message is LinkClosed;
                var type = MqttJson.Default.NodeMessage;
                var copy =
                    message is LinkPing ? message : JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(message, type), type)!;
                wire.Send(() => to.Post(() => receive(copy)));
            }
        }

        public void Cut(bool isNoticed)
        {
            wire.IsCut = true;
            if (isNoticed)
            {
                time.After(time.Latency(), () => to.Post(() => receive(new LinkClosed())));
            }
        }
    }
}
