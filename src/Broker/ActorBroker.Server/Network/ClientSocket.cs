using System.Net.Sockets;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Platform;

namespace ActorBroker.Server.Network;

/// <summary>Prepares the accepted socket of a Kafka client.</summary>
internal static class ClientSocket
{
    private const int IdleBytes = 8 << 10;

    public static void Configure(Socket socket, NetworkOptions network)
    {
        socket.NoDelay = true;
        if (network.SocketReceiveBufferBytes > 0)
        {
            socket.ReceiveBufferSize = network.SocketReceiveBufferBytes;
        }

        if (network.SocketSendBufferBytes > 0)
        {
            socket.SendBufferSize = network.SocketSendBufferBytes;
        }
    }

    /// <summary>Creates the lease of the idle connection. Its requests use the node's reserve instead.</summary>
    public static ConnectionLease CreateLease(MemoryBudget budget, Socket socket, bool isEncrypted) =>
        new(budget, ConnectionLease.DescriptorOf(socket), IdleBytes + (isEncrypted ? ConnectionLease.TlsBytes : 0));
}
