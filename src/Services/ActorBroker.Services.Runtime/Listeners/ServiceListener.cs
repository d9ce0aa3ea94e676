using System.Net;
using System.Net.Sockets;
using ActorBroker.Model;
using ActorBroker.Network;
using ActorBroker.Platform;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>Takes the connections of one protocol, from any number of ports, through the connection limit and TLS.</summary>
/// <param name="serve">Serves a connection, which is closed when the task completes.</param>
internal sealed class ServiceListener(int maxConnections, Func<AcceptedConnection, Task> serve, ILogger logger)
{
    /// <summary>The number of connections beyond the limit that get an error response. Any more are closed immediately.</summary>
    private const int MaxRejecting = 256;

    private readonly Lock gate = new();
    private int open;
    private int rejecting;
    private long withoutDescriptor;

    /// <summary>Gets the number of connections within the limit, including those in their TLS handshake.</summary>
    public int Open => Volatile.Read(ref open);

    /// <summary>Gets whether reads continue on the polling thread, where the platform has one.</summary>
    public bool IsPolled { get; init; }

    /// <summary>Takes ownership of a socket, and returns without waiting for its client.</summary>
    public void Accept(Socket socket, ServiceEndpoint endpoint)
    {
        if (!HasDescriptor(socket, endpoint) || !TryAdmit(out var isOverLimit))
        {
            socket.Dispose();
            return;
        }

        _ = Task.Run(() => ServeAsync(socket, endpoint, isOverLimit));
    }

    private bool HasDescriptor(Socket socket, ServiceEndpoint endpoint)
    {
        var budget = DescriptorBudget.Current;
        if (!DescriptorBudget.Reaches(socket.SafeHandle, endpoint.Service is null ? budget.ClientCeiling : budget.ServiceCeiling))
        {
            return true;
        }

        // Clients that keep retrying must not flood the log.
        if (Interlocked.Increment(ref withoutDescriptor) is var count && long.IsPow2(count))
        {
            ServiceTrace.OutOfDescriptors(logger, count, DescriptorBudget.Current.Limit);
        }

        return false;
    }

    private bool TryAdmit(out bool isOverLimit)
    {
        lock (gate)
        {
            isOverLimit = open >= maxConnections;
            if (isOverLimit && rejecting >= MaxRejecting)
            {
                return false;
            }

            (isOverLimit ? ref rejecting : ref open)++;
            return true;
        }
    }

    private async Task ServeAsync(Socket socket, ServiceEndpoint endpoint, bool isOverLimit)
    {
        Action? release = null;
        var users = new ConnectionUsers();
        try
        {
            if (await endpoint.AdmitAsync(socket).ConfigureAwait(false) is not { } admitted)
            {
                return;
            }

            release = admitted.Release;
            socket.NoDelay = true;

            // A client that has turned its protocol's heartbeats off, and then loses power, would stay connected forever.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            using var stream = IsPolled && SocketWatch.IsThere ? new PolledStream(socket) : new NetworkStream(socket, ownsSocket: true);
            var plain = new AcceptedConnection(stream, socket, endpoint, isOverLimit)
            {
                RemoteEndPoint = admitted.Client,
                Users = users,
            };
            if (await EncryptAsync(plain).ConfigureAwait(false) is { } connection)
            {
                await using (connection.Stream.ConfigureAwait(false))
                {
                    await serve(connection).ConfigureAwait(false);
                }
            }
        }
        catch (Exception error) when (error is SocketException or IOException or InvalidDataException)
        {
            ServiceTrace.AcceptFailed(logger, error.Message); // The client has already reset the connection.
        }
        finally
        {
            socket.Dispose();
            release?.Invoke();
            users.Dispose();
            lock (gate)
            {
                (isOverLimit ? ref rejecting : ref open)--;
            }
        }
    }

    /// <returns>Null if the handshake fails.</returns>
    private async Task<AcceptedConnection?> EncryptAsync(AcceptedConnection plain)
    {
        if (plain.Endpoint.Handshake is not { } handshake)
        {
            return plain;
        }

        try
        {
            var (stream, principal) = await handshake(plain.Stream).ConfigureAwait(false);
            return plain with { Stream = stream, CertificatePrincipal = principal };
        }
        catch (IOException error)
        {
            ServiceTrace.NotEncrypted(logger, plain.RemoteEndPoint, error.Message);
            return null;
        }
    }
}

/// <param name="Stream">The decrypted bytes.</param>
/// <param name="IsOverLimit">Whether the connection was accepted only to report that there are too many.</param>
internal sealed record AcceptedConnection(Stream Stream, Socket Socket, ServiceEndpoint Endpoint, bool IsOverLimit)
{
    /// <summary>Gets the socket's own stream, below any encryption.</summary>
    public Stream RawStream { get; } = Stream;

    public IPEndPoint RemoteEndPoint { get; init; } = (IPEndPoint)Socket.RemoteEndPoint!;

    /// <summary>Gets the client's address as ACLs and quotas name it.</summary>
    public IPAddress Address => RemoteEndPoint.Address is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : RemoteEndPoint.Address;

    /// <summary>Gets why the memory budget refuses the connection; null if it does not.</summary>
    public string? Shortage { get; init; }

    public string? CertificatePrincipal { get; init; }

    public required ConnectionUsers Users { get; init; }

    /// <summary>Gets the bytes that were read from <see cref="Stream"/> to recognize the protocol.</summary>
    public ReadOnlyMemory<byte> FirstBytes { get; init; }
}
