using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A node's connection to the coordinator. It repeats unanswered requests, so that clients do not notice a new one.</summary>
/// <param name="notify">Gets the coordinator's messages for a connection, apart from responses.</param>
internal sealed class CoordinatorClient(EngineContext context, IMqttCluster cluster, MessageStore store, Action<long, NodeMessage> notify)
{
    private const int PingMs = 500;
    private const int SilenceMs = 6000;
    private const int SweepMs = 1000;

    /// <summary>The time for messages that were routed by the earlier rules, and for the coordinator to close a released topic.</summary>
    private const int SettleMs = 3000;

    private readonly MessageTail tail = store.Tail;
    private readonly Dictionary<long, Request> requests = [];
    private readonly HashSet<long> held = [];
    private volatile TopicRules rules = new(context.CurrentOptions);
    private TopicRules? wanted;
    private string[] topics = [];
    private Link? link;
    private long heardMs;
    private long pingedMs;
    private long sweptMs;
    private long switchMs;
    private long releaseMs = long.MaxValue;

    /// <summary>Gets whether this node follows all the topics of its rules, so that it can serve clients.</summary>
    public bool HasTopics => Follows(rules);

    /// <summary>Gets the rules in effect. Any thread may call it.</summary>
    public TopicRules Rules => rules;

    /// <summary>Gets whether no coordinator has responded for mqtt.request-timeout. The clients must then try other nodes.</summary>
    public bool IsCutOff => context.UptimeMs - heardMs >= context.Options.RequestTimeoutMs;

    /// <summary>Gets whether the end of every connection is stored.</summary>
    public bool IsIdle => held.Count + requests.Count == 0;

    public bool Holds(long connection) => held.Contains(connection);

    /// <summary>Returns the response. A claim is refused after mqtt.request-timeout, but an update is repeated until it has one.</summary>
    public Task<ConnectionMessage> CallAsync(ConnectionMessage message)
    {
        var response = new TaskCompletionSource<ConnectionMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        Call(message, response.SetResult);
        return response.Task;
    }

    /// <summary>As <see cref="CallAsync"/>, with a callback that must not call this class.</summary>
    public void Call(ConnectionMessage message, Action<ConnectionMessage> respond)
    {
        var request = requests[message.Connection] = new(message, context.UptimeMs, respond);
        Send(request);
    }

    /// <exception cref="IOException">The coordinator runs an earlier release.</exception>
    public async Task<CopyLocation> LocateAsync(StreamOffset position) =>
        (await CallAsync(new LocateCopy(context.NewToken(), position)) as CopyLocated)?.Location
            ?? throw new IOException("the coordinator has no copies of waiting messages");

    public void Report(WaitingReport report) => link?.Sender.Send(report);

    /// <param name="isActive">Whether the service has started.</param>
    public void Tick(bool isActive)
    {
        var (nowMs, leader) = (context.UptimeMs, isActive ? cluster.FindCoordinator() : null);
        heardMs = isActive ? heardMs : nowMs;
        AdoptRules();
        if (link is not null && (link.Leader != leader || nowMs - Math.Max(heardMs, link.OpenedMs) >= SilenceMs))
        {
            Close();
        }

        if (nowMs - sweptMs >= SweepMs)
        {
            sweptMs = nowMs;
            Sweep();
        }

        if (link is null && leader is { } found)
        {
            link = new(this, found, nowMs);
            link.Sender = cluster.Connect(found.Node, link);
            link.Sender.Send(new NodeHello(context.NodeId, context.RunId, topics, [.. held], [.. requests.Keys.Except(held)]));
            requests.Values.OrderBy(static request => request.SentMs).ToList().ForEach(Send);
        }

        if (link is not null && nowMs - pingedMs >= PingMs)
        {
            pingedMs = nowMs;
            link.Sender.Send(new LinkPing(tail.Diverged));
        }
    }

    public void Close()
    {
        link?.Sender.Send(new LinkClosed());
        link = null;
    }

    private bool Follows(TopicRules some) => tail.IsStarted && Array.TrueForAll(some.Topics, topic => tail.StreamsOf(topic) is not []);

    /// <summary>Switches to changed rules once their topics are followed, so that subscribers miss no message.</summary>
    private void AdoptRules()
    {
        var current = context.CurrentOptions;
        if (!ReferenceEquals(wanted?.Options, current))
        {
            wanted = new(current);
            if (wanted.Topics.Except(topics).Any())
            {
                var mayBeClosing = wanted.Topics.Any(topic => store.Released.Contains(topic) && tail.StreamsOf(topic) is not []);
                switchMs = mayBeClosing ? context.UptimeMs + SettleMs : switchMs;

                // The next hello asks for them.
                topics = [.. topics.Union(wanted.Topics)];
                Close();
            }
        }

        if (wanted != rules && context.UptimeMs >= switchMs && (!tail.IsStarted || Follows(wanted)))
        {
            store.Released.ExceptWith(wanted.Topics);
            rules = wanted;
            releaseMs = topics.Length > wanted.Topics.Length ? context.UptimeMs + SettleMs : long.MaxValue;
        }

        if (wanted == rules && context.UptimeMs >= releaseMs)
        {
            ReleaseTopics();
        }
    }

    /// <summary>Stops writing to the topics of removed rules, and lets the coordinator close them once no append is in flight.</summary>
    private void ReleaseTopics()
    {
        store.Released.UnionWith(topics.Except(rules.Topics));
        if (!store.Released.Overlaps(store.Appending))
        {
            topics = rules.Topics;
            releaseMs = long.MaxValue;
            Close();
        }
    }

    private void Hold(long[] copied)
    {
        Dictionary<(Guid TopicId, int Partition), long> offsets = [];
        foreach (var stream in tail.Streams)
        {
            // A partition's earlier streams have the lower offsets.
            if (Math.Max(stream.Start, copied.ElementAtOrDefault(stream.Number)) is var offset && !(offset >= stream.End))
            {
                offsets.TryAdd((stream.TopicId, stream.Partition), offset);
            }
        }

        store.Logs.Hold(offsets);
    }

    private void Sweep()
    {
        const string Reason = "the sessions are unavailable; check the replicas of the session topic";
        foreach (var (number, request) in requests.Where(one => context.UptimeMs - one.Value.SentMs >= context.Options.RequestTimeoutMs)
            .ToList())
        {
            if (request.Message is ClaimSession)
            {
                // The next hello takes the claim back.
                Close();
                Receive(new ClaimRefused(number, (byte)ReasonCode.ServerUnavailable, Reason));
            }
            else
            {
                notify(number, new EvictConnection(number, (byte)ReasonCode.ServerBusy, Reason));
            }
        }
    }

    private void Send(Request request)
    {
        link?.Sender.Send(request.Message is ClaimSession claim
            ? claim with { AgeMs = claim.AgeMs + context.UptimeMs - request.SentMs, IsRepeat = request.WasSent }
            : request.Message);
        request.WasSent |= link is not null;
    }

    private void OnMessage(Link from, NodeMessage message)
    {
        if (from != link)
        {
            return;
        }

        if (message is LinkClosed)
        {
            link = null;
            return;
        }

        heardMs = context.UptimeMs;
        Receive(message);
    }

    private void Receive(NodeMessage message)
    {
        switch (message)
        {
            case StreamList list:
                tail.Follow(list.Streams);
                break;
            case CopiedOffsets copied:
                Hold(copied.Offsets);
                break;
            case ConnectionMessage response and (SessionClaimed or ClaimRefused or SessionUpdated or CopyLocated)
                when requests.Remove(response.Connection, out var request):
                if (response is SessionClaimed)
                {
                    held.Add(response.Connection);
                }
                else if (request.Message is UpdateSession { End: not null } || response is SessionUpdated { IsStored: false })
                {
                    held.Remove(response.Connection);
                }

                request.Respond(response);
                break;
            case UnknownMessage(var connection, var reason):
                notify(connection, new EvictConnection(connection, (byte)ReasonCode.ImplementationSpecificError, reason));
                break;
            case ConnectionMessage notice:
                notify(notice.Connection, notice);
                break;
        }
    }

    private sealed record Request(ConnectionMessage Message, long SentMs, Action<ConnectionMessage> Respond)
    {
        public bool WasSent { get; set; }
    }

    private sealed class Link(CoordinatorClient owner, (int Node, int Epoch) leader, long openedMs) : INodeChannel
    {
        public (int Node, int Epoch) Leader => leader;

        public long OpenedMs => openedMs;

        public INodeChannel Sender { get; set; } = null!;

        public void Send(NodeMessage message) => owner.OnMessage(this, message);
    }
}
