using ActorBroker.Coordination;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>How nodes find each other's <see cref="TransactionServiceActor"/>, and how long they wait for its answers.</summary>
/// <param name="Find">Null while the node's address is unknown.</param>
internal sealed record TransactionPeers(ClusterState Cluster, Func<NodeId, ICanTell?> Find, TimeSpan Timeout, TimeProvider Time);

/// <summary>
/// Asks other nodes, and hears of each request in the end that it was answered or that it failed: when the node is silent for too long, or is not the one any more that was asked.
/// </summary>
internal abstract class NodeRequestActor<TItem> : UntypedActor
{
    private readonly TransactionPeers peers;
    private readonly NodeRequests<TItem> requests;
    private bool isWatching;

    /// <param name="atOnce">Requests that may be on their way to a node.</param>
    protected NodeRequestActor(TransactionPeers peers, int atOnce)
    {
        this.peers = peers;
        requests = new NodeRequests<TItem>(atOnce, SizeOf, IsWanted);
    }

    private sealed record CheckDeadlines
    {
        public static CheckDeadlines Instance { get; } = new();
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected sealed override void OnReceive(object message)
    {
        switch (message)
        {
            case MetadataChanged changed:
                GiveUp(request => RegistrationOf(request.Node, changed.Image) != request.Registration);
                break;
            case CheckDeadlines:
                isWatching = false;
                GiveUp(request => peers.Time.GetElapsedTime(request.StartedAt) >= peers.Timeout);
                Watch();
                break;
            default:
                OnMessage(message);
                break;
        }
    }

    protected abstract void OnMessage(object message);

    /// <summary>In partitions.</summary>
    protected abstract int SizeOf(TItem item);

    protected virtual bool IsWanted(TItem item) => true;

    /// <summary>The message that asks for all of these.</summary>
    protected abstract object Compose(RequestToken token, IReadOnlyList<TItem> items);

    /// <summary>The node did not answer; it may have done what it was asked.</summary>
    protected abstract void OnFailed(IReadOnlyList<TItem> items);

    protected void Ask(NodeId node, TItem item)
    {
        requests.Add(node, item);
        SendNext(node);
    }

    /// <summary>What an answer is about, in the order in which it was asked; null when it comes too late.</summary>
    protected IReadOnlyList<TItem>? End(RequestToken token)
    {
        if (requests.End(token) is not { } request)
        {
            return null;
        }

        SendNext(request.Node);
        return request.Items;
    }

    /// <summary>Everything that was not answered, whether it was asked or not. Nobody hears of it any more.</summary>
    protected IReadOnlyList<TItem> TakeAll() => requests.TakeAll();

    private static BrokerEpoch? RegistrationOf(NodeId node, ClusterImage image) => image.Brokers.GetValueOrDefault(node) is { Fenced: false } broker ? broker.Epoch : null;

    private void SendNext(NodeId node)
    {
        var registration = RegistrationOf(node, peers.Cluster.Image);
        while (requests.Begin(node, registration ?? new BrokerEpoch(-1), peers.Time.GetTimestamp()) is { } request)
        {
            if (registration is not null && peers.Find(node) is { } peer)
            {
                peer.Tell(Compose(request.Token, request.Items), Self);
                Watch();
                return;
            }

            requests.End(request.Token);
            OnFailed(request.Items);
        }
    }

    private void GiveUp(Func<RequestToNode<TItem>, bool> isLost)
    {
        foreach (var lost in requests.EndAll(isLost))
        {
            OnFailed(lost.Items);
            SendNext(lost.Node);
        }
    }

    private void Watch()
    {
        if (!isWatching && !requests.IsIdle)
        {
            isWatching = true;
            Context.RemindAfter(peers.Timeout / 10, CheckDeadlines.Instance);
        }
    }
}
