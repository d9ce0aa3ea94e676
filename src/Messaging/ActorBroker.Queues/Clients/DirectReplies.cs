using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Clients;

/// <summary>Passes replies to a requester on any node without a queue, at most once. This class is thread-safe.</summary>
internal sealed class DirectReplies(ServiceContext context, PeerNetwork peers)
{
    private static readonly Backoff Retries = new(10, 250);

    private readonly ConcurrentDictionary<string, Action<QueueMessage>> inboxes = [];

    /// <summary>Returns the routing key that reaches the callback through the default exchange. The callback must not block.</summary>
    public string Open(Action<QueueMessage> receive)
    {
        var address = $"{MessageRouter.ReplyQueue}.{context.NodeId}.{Guid.NewGuid():N}";
        inboxes[address] = receive;
        return address;
    }

    public void Close(string address) => inboxes.TryRemove(address, out _);

    /// <summary>Returns whether a requester is still there. One on a fenced node counts as gone.</summary>
    /// <exception cref="QueueException">The requester's node is live, but has been unreachable for the request timeout.</exception>
    public async Task<bool> ExistsAsync(string address)
    {
        var deadlineMs = context.Time.NowMs() + context.Options.Queues.RequestTimeoutMs;
        for (var failures = 1; ; failures++)
        {
            var reply = await CallAsync(new(address)).ConfigureAwait(false);
            if (reply.Error is null || context.Stopping.IsCancellationRequested || context.Time.NowMs() >= deadlineMs)
            {
                return reply.ThrowIfFailed().Count > 0;
            }

            await Task.Delay(Retries.Delay(failures), context.Time).ConfigureAwait(false);
        }
    }

    /// <summary>A reply to a requester that has left is confirmed too, as in RabbitMQ.</summary>
    public void Send(string address, QueueMessage message, Publication publication) =>
        CallAsync(new(address) { Messages = [message] })
            .ContinueWith(_ => publication.Complete(PublishOutcome.Stored), TaskScheduler.Default);

    public PeerReply Receive(DeliverReply request)
    {
        if (!inboxes.TryGetValue(request.Address, out var receive))
        {
            return new();
        }

        foreach (var message in request.Messages)
        {
            receive(message);
        }

        return new() { Count = 1 };
    }

    private Task<PeerReply> CallAsync(DeliverReply request) =>
        request.Address.Split('.') is [.., var text, _] && int.TryParse(text, CultureInfo.InvariantCulture, out var node)
        && (node == context.NodeId || context.LiveBrokers.Contains(node))
            ? peers.CallAsync(node, request)
            : Task.FromResult(new PeerReply());
}
