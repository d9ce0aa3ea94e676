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
        using var client = await ConnectAsync(node, stop);
        await SendEachAsync(node, id => client.CallAsync($"SEND\ndestination:/queue/{Name}\npersistent:true", id, stop), stop);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        using var client = await ConnectAsync(node, stop);
        await client.CallAsync($"SUBSCRIBE\nid:1\ndestination:/queue/{Name}\nack:client-individual\nprefetch-count:5", "", stop);
        while (true)
        {
            var message = await client.ReceiveAsync(stop);
            History.Deliver(message.Body, message["redelivered"] == "true");
            await client.SendAsync($"ACK\nid:{message["ack"]}", "", stop);
        }
    }

    private async Task<StompClient> ConnectAsync(int node, CancellationToken stop)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(Cluster.Nodes.HostOf(node), Port, stop);
            var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(Cluster.Nodes.HostOf(node)).WaitAsync(RequestTimeout, stop);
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
