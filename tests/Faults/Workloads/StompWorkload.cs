using System.Net.Security;
using System.Net.Sockets;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>STOMP senders that wait for receipts, and competing subscribers of a durable queue.</summary>
internal sealed class StompWorkload(SecuredCluster cluster) : NodeWorkload(cluster, "stomp")
{
    public const int Port = 61614;

    protected override Promise Promise => new() { FlagsRepeats = true };

    /// <summary>The first frame for the queue declares it.</summary>
    public override Task CreateAsync() => Task.CompletedTask;

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        using var client = await ConnectAsync(Cluster, node, stop);
        await SendEachAsync(node, id => client.CallAsync($"SEND\ndestination:/queue/{Name}\npersistent:true", id, stop), stop);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        using var client = await ConnectAsync(Cluster, node, stop);
        await client.CallAsync($"SUBSCRIBE\nid:1\ndestination:/queue/{Name}\nack:client-individual\nprefetch-count:5", "", stop);
        var checkOrder = CreateOrderCheck();
        while (true)
        {
            var message = await client.ReceiveAsync(stop);
            var isFlagged = message["redelivered"] == "true";
            History.Deliver(message.Body, isFlagged);
            checkOrder(message.Body, isFlagged);
            await client.SendAsync($"ACK\nid:{message["ack"]}", "", stop);
        }
    }

    public static async Task<StompClient> ConnectAsync(ProcessCluster cluster, int node, CancellationToken stop)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(cluster.Nodes.HostOf(node), Port, stop);
            var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(cluster.Nodes.HostOf(node)).WaitAsync(RequestTimeout, stop);
            var client = new StompClient(stream);
            await client.ConnectAsync($"login:{SecuredCluster.User}\npasscode:{SecuredCluster.Password}\n", stop);
            return client;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
