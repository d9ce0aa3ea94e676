using System.Buffers.Binary;
using System.Net.Sockets;

namespace ActorBroker.Client;

/// <summary>A connection on which one request waits for its answer before the next one goes out, all on the thread that asks. A program that asks little and ends saves its threads and loops, and the time until they are compiled.</summary>
internal sealed class TurnSocket(Socket socket, int maxBytes)
{
    private readonly Lock turn = new();

    /// <summary>Sends a request and returns the frame that follows, without its size.</summary>
    /// <exception cref="SocketException"><see cref="SocketError.TimedOut"/> when nothing comes for so long, or the connection is lost.</exception>
    /// <exception cref="IOException">The connection ended, or a size is impossible.</exception>
    /// <exception cref="ObjectDisposedException">The connection was closed meanwhile.</exception>
    public byte[] Ask(ReadOnlySpan<byte> request, int timeoutMs)
    {
        lock (turn)
        {
            socket.SendTimeout = timeoutMs;
            socket.ReceiveTimeout = timeoutMs;
            for (var sent = 0; sent < request.Length;)
            {
                sent += socket.Send(request[sent..]);
            }

            Span<byte> announced = stackalloc byte[sizeof(int)];
            Receive(announced);
            var size = BinaryPrimitives.ReadInt32BigEndian(announced);
            if (size < sizeof(int) || size > maxBytes)
            {
                throw new IOException($"the peer announced a frame of {size} bytes");
            }

            var frame = GC.AllocateUninitializedArray<byte>(size);
            Receive(frame);
            return frame;
        }
    }

    private void Receive(Span<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            var received = socket.Receive(bytes);
            if (received == 0)
            {
                throw new IOException("closed by the peer");
            }

            bytes = bytes[received..];
        }
    }
}
