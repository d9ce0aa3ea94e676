using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorBroker.FaultHarness;

/// <summary>The row's only DNS server (RFC 1035), which knows the nodes' names and can answer the nodes slowly.</summary>
internal sealed class NameServer
{
    public const string NodeName = "node-{id}.test";

    private const int HeaderSize = 12;

    private static readonly IPAddress Address = IPAddress.Parse(BridgeNetwork.ClientAddress);

    /// <summary>Gets or sets how long a node waits for each response. The workloads' clients never wait.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Starts to serve, and replaces resolv.conf in the row's own mount namespace.</summary>
    public void Start(string work)
    {
        var configuration = Path.Combine(work, "resolv.conf");
        File.WriteAllText(configuration, $"nameserver {Address}\n");
        CommandLine.Execute("mount", "-n", "--bind", configuration, "/etc/resolv.conf");
        var server = new UdpClient(new IPEndPoint(Address, 53));
        NetworkThread.Start(() => Serve(server));
    }

    private static byte[] ResponseTo(byte[] query)
    {
        var end = Array.IndexOf(query, (byte)0, HeaderSize);
        var name = Encoding.ASCII.GetString(query, HeaderSize, end - HeaderSize).ToLowerInvariant();
        var id = Enumerable.Range(1, 9).FirstOrDefault(id => name == $"\u0006node-{id}\u0004test");
        var isAddressQuery = query[end + 2] == 1;

        // A pointer to the question's name, type A, class IN, a TTL of 0 and the length of the address.
        byte[] answer = id > 0 && isAddressQuery
            ? [0xc0, HeaderSize, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, .. IPAddress.Parse(BridgeNetwork.AddressOf(id)).GetAddressBytes()]
            : [];
        byte[] flags = id > 0 ? [0x81, 0x80] : [0x81, 0x83];
        return [.. query[..2], .. flags, 0, 1, 0, (byte)Math.Sign(answer.Length), 0, 0, 0, 0, .. query[HeaderSize..(end + 5)], .. answer];
    }

    private void Serve(UdpClient server)
    {
        while (true)
        {
            IPEndPoint? sender = null;
            var query = server.Receive(ref sender);
            _ = RespondAsync(server, query, sender);
        }
    }

    private async Task RespondAsync(UdpClient server, byte[] query, IPEndPoint sender)
    {
        await Task.Delay(sender.Address.Equals(Address) ? TimeSpan.Zero : Delay);
        server.Send(ResponseTo(query), sender);
    }
}
