using System.Collections.Concurrent;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Peers;

namespace ActorBroker.Queues.Peers;

/// <summary>Multiplexes channels over one connection between two nodes. This class is thread-safe.</summary>
/// <param name="accept">
/// Handles the first message of a channel that the other node opens, and returns its receiver if it stays open.
/// </param>
internal sealed class PeerLink(PeerConnection<PeerMessage> connection, Func<IPeerPort, PeerMessage, IPeerPort?>? accept)
    : IPeerReceiver<PeerMessage>
{
    private readonly ConcurrentDictionary<long, IPeerPort> receivers = [];
    private long lastChannel;

    /// <summary>Gets or sets the node at the other end; null until it has sent its id.</summary>
    public int? Node { get; set; }

    public bool IsClosed => connection.CloseReason is not null;

    /// <summary>Opens a channel. The receiver gets <see cref="ChannelEnded"/> if the link fails.</summary>
    public IPeerPort Open(PeerMessage first, IPeerPort receiver)
    {
        var port = new LinkPort(this, Interlocked.Increment(ref lastChannel));
        receivers[port.Channel] = receiver;
        port.Send(first);
        if (IsClosed)
        {
            _ = Task.Run(EndChannels);
        }

        return port;
    }

    public void Greet(int self) => connection.Send(0, new PeerHello(self));

    public void Close(string reason) => connection.Close(reason);

    /// <summary>Runs until the link fails or is closed, and returns the reason.</summary>
    public async Task<string> RunAsync(Func<CancellationToken, Task<Stream>> connect, CancellationToken stopping)
    {
        await connection.RunAsync(connect, this, stopping).ConfigureAwait(false);
        EndChannels();
        return connection.CloseReason!;
    }

    /// <summary>Only the node that has opened the link sends requests. A channel cannot continue after a lost notification.</summary>
    public void Reject(long channel, long request, string reason)
    {
        var failure = PeerReply.Failed(QueueError.NotImplemented, reason) with { Id = request };
        if (request == 0)
        {
            connection.Send(channel, new ChannelEnded(reason));
            Receive(channel, new ChannelEnded(reason));
        }
        else if (accept is null)
        {
            Receive(channel, failure);
        }
        else
        {
            connection.Send(channel, failure);
        }
    }

    public void Receive(long channel, PeerMessage message)
    {
        if (message is PeerHello hello)
        {
            Node = hello.Node;
        }
        else if (IsLast(message) ? receivers.TryRemove(channel, out var receiver) : receivers.TryGetValue(channel, out receiver))
        {
            receiver.Send(message);
        }
        else if (accept?.Invoke(new LinkPort(this, channel), message) is { } opened)
        {
            receivers[channel] = opened;
        }
    }

    /// <summary>A reply without an id responds to a node's request, which has a channel to itself.</summary>
    private static bool IsLast(PeerMessage message) => message is ChannelEnded or PeerReply { Id: 0 };

    private void EndChannels()
    {
        foreach (var channel in receivers.Keys)
        {
            if (receivers.TryRemove(channel, out var receiver))
            {
                receiver.Send(new ChannelEnded($"node {Node} is unreachable: {connection.CloseReason!.TrimEnd('.')}", IsLost: true));
            }
        }
    }

    private void Send(long channel, PeerMessage message)
    {
        if (message is ChannelEnded)
        {
            receivers.TryRemove(channel, out _);
        }

        connection.Send(channel, message);
    }

    private sealed class LinkPort(PeerLink link, long channel) : IPeerPort
    {
        public long Channel => channel;

        public void Send(PeerMessage message) => link.Send(channel, message);
    }
}
