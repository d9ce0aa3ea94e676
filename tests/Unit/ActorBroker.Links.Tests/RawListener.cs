using System.Net;
using System.Net.Sockets;
using ActorBroker.Harness;
using ActorBroker.Model.Options;

namespace ActorBroker.Links.Tests;

/// <summary>Where such a node is connected to.</summary>
internal sealed class RawListener : IDisposable
{
    private readonly Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public RawListener()
    {
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        Address = new HostPort("127.0.0.1", ((IPEndPoint)listener.LocalEndPoint!).Port);
    }

    public HostPort Address { get; }

    public async Task<RawPeer> Accept() => RawPeer.Take(await listener.AcceptAsync().WaitAsync(Eventually.Deadline));

    /// <summary>Accepts, and answers as a node that is welcome. On a busy machine the other end may have given up before; it comes again.</summary>
    public async Task<RawPeer> Welcome(LinkOptions options)
    {
        while (true)
        {
            var peer = await Accept();
            try
            {
                peer.Answer(options);
                return peer;
            }
            catch (Exception problem) when (problem is SocketException or (IOException and not (LinkRefusedException or LinkProtocolException)))
            {
                peer.Dispose();
            }
        }
    }

    public void Dispose() => listener.Dispose();
}
