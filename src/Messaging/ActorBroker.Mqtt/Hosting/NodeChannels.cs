using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Peers;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>The sending side of a connection to another node's engine.</summary>
internal sealed class RemoteChannel(ServiceContext context, SerialMailbox mailbox) : INodeChannel
{
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly PeerConnection<NodeMessage> connection =
        new(new NodeCodec(), () => context.ServicesVersion, context.Loggers.CreateLogger(MqttTrace.Category));

    public void Send(NodeMessage message)
    {
        if (message is LinkClosed)
        {
            _ = connection.DrainAsync(DrainTimeout, context.Time);
        }
        else
        {
            connection.Send(0, message);
        }
    }

    /// <param name="receive">Is called in the mailbox, and last with <see cref="LinkClosed"/>.</param>
    public async Task RunAsync(Func<CancellationToken, Task<Stream>> connect, Action<NodeMessage> receive, CancellationToken stopping)
    {
        var receiver = new LocalChannel(mailbox, receive);
        await connection.RunAsync(connect, receiver, stopping).ConfigureAwait(false);
        receiver.Send(new LinkClosed());
    }
}

/// <summary>Passes the messages of one connection to this node's engine.</summary>
internal sealed class LocalChannel(SerialMailbox mailbox, Action<NodeMessage> receive) : INodeChannel, IPeerReceiver<NodeMessage>
{
    private bool isClosed;

    public void Send(NodeMessage message)
    {
        if (!isClosed)
        {
            isClosed = message is LinkClosed;
            mailbox.Post(() => receive(message));
        }
    }

    public void Receive(long channel, NodeMessage message) => Send(message);

    public void Reject(long channel, long request, string reason) => Send(new UnknownMessage(request, reason));
}
