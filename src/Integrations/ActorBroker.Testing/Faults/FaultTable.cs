using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Server.Network;
using ActorBroker.Testing.Remoting;

namespace ActorBroker.Testing;

/// <summary>What goes wrong between clients and nodes, and between nodes. Of several faults for one request the first one counts that may still happen.</summary>
public sealed partial class FaultTable
{
    /// <summary>The client id of what looks at the cluster for the test: nothing goes wrong for it, and nobody sees it.</summary>
    internal const string OwnClientId = "actorbroker-testing";

    private const int MaxSeen = 10_000;

    private readonly Lock gate = new();
    private readonly Queue<SeenRequest> seen = new();
    private readonly Func<ClusterImage?> image;
    private readonly ClusterWires wires;
    private readonly Func<IReadOnlyList<TestNode>> nodes;
    private volatile Fault[] faults = [];

    internal FaultTable(Func<ClusterImage?> image, ClusterWires wires, Func<IReadOnlyList<TestNode>> nodes) => (this.image, this.wires, this.nodes) = (image, wires, nodes);

    internal IReadOnlyList<SeenRequest> Seen
    {
        get
        {
            lock (gate)
            {
                return [.. seen];
            }
        }
    }

    /// <summary>Answers requests with an error and does not carry them out. A request about several partitions gets it for all of them.</summary>
    /// <exception cref="ArgumentException">There is no such topic, or the API's answer has no place for an error.</exception>
    public Fault Answer(ApiKey api, ErrorCode error, int times = 1, FaultScope? scope = null) => ErrorAnswers.Has(api)
        ? Add(new Fault(api, Check(scope), times, $"the answer {error}", new FaultAction(Error: error)))
        : throw new ArgumentException($"clients expect no error in the answer to {api}; use {nameof(CloseConnection)} or {nameof(Delay)}", nameof(api));

    /// <summary>Carries requests out, and ends their connections instead of answering.</summary>
    /// <exception cref="ArgumentException">There is no such topic.</exception>
    public Fault LoseAnswer(ApiKey api, int times = 1, FaultScope? scope = null) => Add(new Fault(api, Check(scope), times, "the lost answer", new FaultAction(LosesAnswer: true)));

    /// <summary>Carries requests out later, in real time. What comes behind them on their connections waits as well.</summary>
    /// <exception cref="ArgumentException">There is no such topic.</exception>
    public Fault Delay(ApiKey api, TimeSpan by, int times = 1, FaultScope? scope = null) => Add(new Fault(api, Check(scope), times, $"the delay by {by}", new FaultAction(Delay: by)));

    /// <summary>Ends the connections of requests that come, and does not carry them out.</summary>
    /// <param name="api">Null for whichever.</param>
    /// <exception cref="ArgumentException">There is no such topic.</exception>
    public Fault CloseConnection(ApiKey? api = null, int times = 1, FaultScope? scope = null) => Add(new Fault(api, Check(scope), times, "the closed connection", new FaultAction(Closes: true)));

    /// <summary>Nothing goes wrong any more.</summary>
    public void Clear()
    {
        foreach (var fault in Interlocked.Exchange(ref faults, []))
        {
            fault.Stop();
        }
    }

    /// <summary>Puts the faults before a node's handlers.</summary>
    internal HandlerTable Before(HandlerTable handlers, int node) => new(handlers.Handlers.Select(handler => new FaultyHandler(handler, this, node)));

    /// <returns>What is to happen to the request; nothing by default.</returns>
    internal FaultAction Meet(RequestContext context, IApiRequest? request, int node)
    {
        if (context.ClientId == OwnClientId)
        {
            return default;
        }

        var met = new SeenRequest(node, context.ClientId ?? "", context.ApiKey, context.ApiVersion, request is null ? [] : RequestTopics.Of(request, image()));
        lock (gate)
        {
            seen.Enqueue(met);
            if (seen.Count > MaxSeen)
            {
                seen.Dequeue();
            }
        }

        return Array.Find(faults, fault => fault.TryFire(met))?.Action ?? default;
    }

    private FaultScope Check(FaultScope? scope)
    {
        if (scope?.Topic is { } topic && image() is { } known && known.FindTopic(topic) is not { } found)
        {
            throw new ArgumentException($"there is no topic '{topic}' that anything could go wrong with{TestKafkaOptions.Nearest(topic, known.Topics.Keys)}; create it first", nameof(scope));
        }

        return scope ?? new FaultScope();
    }

    private Fault Add(Fault fault)
    {
        lock (gate)
        {
            faults = [.. faults, fault];
        }

        return fault;
    }
}
