using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorBroker.Protocol;

namespace ActorBroker.Harness;

/// <summary>
/// One blocking connection that speaks the protocol and nothing more: what is sent is what the test said. Sending and receiving may
/// happen on two threads. Every socket error, and an answer that does not come in time, is an <see cref="IOException"/>.
/// </summary>
public sealed class WireConnection : IDisposable
{
    private readonly Socket socket;
    private readonly SslStream? encrypted;
    private readonly byte[] size = new byte[sizeof(int)];
    private int correlationId;

    /// <param name="from">The own address; null for what the system chooses.</param>
    /// <param name="tls">Null to speak without TLS.</param>
    public WireConnection(IPEndPoint address, int timeoutMs = 10_000, IPAddress? from = null, SslClientAuthenticationOptions? tls = null)
    {
        socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, SendTimeout = timeoutMs, ReceiveTimeout = timeoutMs };
        try
        {
            if (from is not null)
            {
                socket.Bind(new IPEndPoint(from, 0));
            }

            using var patience = new CancellationTokenSource(timeoutMs);
            socket.ConnectAsync(address, patience.Token).AsTask().GetAwaiter().GetResult();
            if (tls is not null)
            {
                encrypted = new SslStream(new NetworkStream(socket));
                encrypted.AuthenticateAsClient(tls);
            }
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException or AuthenticationException or IOException)
        {
            socket.Dispose();
            throw new IOException($"{address}: {error.Message}", error);
        }
    }

    public string ClientId { get; init; } = "harness";

    /// <summary>Sends one request and waits for its answer; nothing else may be in flight.</summary>
    public TResponse Call<TResponse>(IApiRequest request, short version)
        where TResponse : IApiResponse, new()
    {
        var correlationId = Send(request, version);
        var answered = Receive<TResponse>(version, out var response);
        return answered == correlationId ? response : throw new IOException($"the answer to request {correlationId} says {answered}");
    }

    /// <summary>Sends a request without waiting; the result is its correlation id.</summary>
    public int Send(IApiRequest request, short version)
    {
        var correlationId = ++this.correlationId;
        using var writer = new ProtocolWriter();
        ProtocolFrames.WriteRequest(writer, request, version, correlationId, ClientId);
        SendRaw(writer.ToArray());
        return correlationId;
    }

    /// <summary>Sends bytes as they are, whatever they are.</summary>
    public void SendRaw(ReadOnlySpan<byte> bytes)
    {
        try
        {
            encrypted?.Write(bytes);
            while (encrypted is null && !bytes.IsEmpty)
            {
                bytes = bytes[socket.Send(bytes)..];
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            throw new IOException(error.Message, error);
        }
    }

    /// <summary>Reads the next response; the result is its correlation id.</summary>
    public int Receive<TResponse>(short version, out TResponse response)
        where TResponse : IApiResponse, new()
    {
        response = new TResponse();
        var reader = new ProtocolReader(ReceiveFrame());
        var correlationId = ProtocolFrames.ReadResponseHeader(ref reader, response.ApiKey, version);
        response.Read(ref reader, version);
        reader.EndMessage();
        return correlationId;
    }

    /// <summary>The next frame, without its size.</summary>
    public byte[] ReceiveFrame()
    {
        Fill(this.size);
        var size = BinaryPrimitives.ReadInt32BigEndian(this.size);
        if (size is < 0 or > 256 << 20)
        {
            throw new IOException($"a response says that it has {size} bytes");
        }

        var frame = new byte[size];
        Fill(frame);
        return frame;
    }

    /// <summary>Reads whatever has come, at most the buffer; 0 when the broker closed the connection.</summary>
    public int ReceiveSome(Span<byte> buffer)
    {
        try
        {
            return encrypted?.Read(buffer) ?? socket.Receive(buffer);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            throw new IOException(error.Message, error);
        }
    }

    /// <summary>Waits until bytes have come or the broker has closed the connection; false when neither happened in time.</summary>
    public bool AwaitInput(int waitMs)
    {
        try
        {
            return socket.Poll(TimeSpan.FromMilliseconds(waitMs), SelectMode.SelectRead);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            throw new IOException(error.Message, error);
        }
    }

    public void Dispose()
    {
        encrypted?.Dispose();
        socket.Dispose();
    }

    private void Fill(Span<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var count = ReceiveSome(buffer);
            buffer = count > 0 ? buffer[count..] : throw new IOException("the broker closed the connection");
        }
    }
}
