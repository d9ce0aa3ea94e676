using System.Collections.Concurrent;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Peers;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues.Peers;

/// <summary>Opens channels to the queue service of any broker, including this one. This class is thread-safe.</summary>
/// <param name="accept">Handles the first message of a channel, and returns its receiver if it stays open.</param>
internal sealed class PeerNetwork(ServiceContext context, ILogger logger, Func<IPeerPort, PeerMessage, IPeerPort?> accept)
{
    private readonly Dictionary<int, PeerLink> outgoing = [];
    private readonly ConcurrentDictionary<PeerLink, bool> links = [];

    /// <summary>Gets a simulation's replacement for <see cref="Open"/> towards other nodes; null to use the cluster's tunnels.</summary>
    public Func<int, PeerMessage, IPeerPort, IPeerPort?>? Remote { get; init; }

    /// <summary>
    /// Returns the channel's port; null if this node has already responded. The receiver may be called before the
    /// return.
    /// </summary>
    public IPeerPort? Open(int node, PeerMessage first, IPeerPort receiver) =>
        node == context.NodeId ? accept(receiver, first)
        : Remote is { } open ? open(node, first, receiver)
        : LinkTo(node).Open(first, receiver);

    /// <summary>Sends a request to a node. If that is unreachable, the reply has <see cref="QueueError.Unavailable"/>.</summary>
    public Task<PeerReply> CallAsync(int node, PeerMessage request)
    {
        var call = new NodeCall();
        Open(node, request, call);
        return call.Task;
    }

    /// <summary>Sends a request to all live brokers, and waits a few seconds for their replies.</summary>
    public Task<(int Node, PeerReply Reply)[]> CallAllAsync(PeerMessage request) => Task.WhenAll(context.LiveBrokers.Select(async node =>
    {
        try
        {
            return (node, await CallAsync(node, request).WaitAsync(TimeSpan.FromSeconds(5), context.Time).ConfigureAwait(false));
        }
        catch (TimeoutException)
        {
            return (node, PeerReply.Failed(QueueError.Unavailable, $"node {node} did not respond"));
        }
    }));

    public void Accept(Stream stream) => _ = RunAsync(new PeerLink(NewConnection(), accept), _ => Task.FromResult(stream));

    /// <summary>Closes the links to fenced brokers. A node that loses power closes no connection.</summary>
    public void CloseLost(IReadOnlyList<int> live)
    {
        foreach (var link in links.Keys.Where(link => link.Node is { } node && !live.Contains(node)))
        {
            link.Close("it is fenced");
        }
    }

    private PeerConnection<PeerMessage> NewConnection() => new(new QueueCodec(), () => context.ServicesVersion, logger);

    private PeerLink LinkTo(int node)
    {
        lock (outgoing)
        {
            if (outgoing.GetValueOrDefault(node) is not { IsClosed: false } link)
            {
                outgoing[node] = link = new(NewConnection(), null) { Node = node };
                link.Greet(context.NodeId);
                _ = RunAsync(link, closed => ((IQueueGateway)context.Node.Gateway!).OpenPeerAsync(node, context.Name, closed));
            }

            return link;
        }
    }

    private async Task RunAsync(PeerLink link, Func<CancellationToken, Task<Stream>> connect)
    {
        links[link] = true;
        var reason = await link.RunAsync(connect, context.Stopping).ConfigureAwait(false);
        links.TryRemove(link, out _);
        QueueTrace.PeerClosed(logger, link.Node ?? -1, reason);
    }

    private sealed class NodeCall() : TaskCompletionSource<PeerReply>(TaskCreationOptions.RunContinuationsAsynchronously), IPeerPort
    {
        public void Send(PeerMessage message) =>
            TrySetResult(message as PeerReply ?? PeerReply.Failed(QueueError.Unavailable, ((ChannelEnded)message).Reason));
    }
}
