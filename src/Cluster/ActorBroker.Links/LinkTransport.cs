using System.Net.Sockets;

namespace ActorBroker.Links;

/// <summary>The bytes of a link on a blocking socket: here as they are. One thread receives, and one at a time sends.</summary>
internal class LinkTransport(Socket socket) : IDisposable
{
    /// <summary>Closing it ends whatever waits here.</summary>
    public Socket Socket => socket;

    /// <summary>Receives at least one byte; 0 at the end.</summary>
    /// <exception cref="SocketException">The connection is broken.</exception>
    /// <exception cref="IOException">The same.</exception>
    public virtual int Receive(Memory<byte> bytes) => socket.Receive(bytes.Span);

    /// <summary>Sends all segments, waiting for room; takes away what was sent.</summary>
    /// <inheritdoc cref="Receive" path="/exception"/>
    public virtual void SendAll(List<ArraySegment<byte>> segments) => Sockets.SendAll(socket, segments);

    /// <summary>Sends without waiting; takes away what was sent, or is kept here for <see cref="SendAll"/>.</summary>
    /// <returns>Whether all was sent.</returns>
    /// <exception cref="ObjectDisposedException">The socket was closed.</exception>
    public virtual bool TrySendAll(List<ArraySegment<byte>> segments) => Sockets.TrySendAll(socket, segments);

    /// <summary>From now on calls may wait for ever.</summary>
    public virtual void EndHandshake() => (socket.ReceiveTimeout, socket.SendTimeout) = (0, 0);

    /// <summary>Returns an asynchronous stream that owns the connection and replaces this transport.</summary>
    public virtual Stream ToStream() => new NetworkStream(socket, ownsSocket: true);

    public virtual void Dispose() => socket.Dispose();
}
