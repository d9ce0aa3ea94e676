using System.Net.Sockets;

namespace ActorBroker.Start;

/// <summary>
/// The image's health check. It uses an abstract Unix socket, so it needs no credentials, no writable directory and none of the node's
/// settings.
/// </summary>
internal static class ImageHealth
{
    private const int TimeoutMs = 5_000;

    // Containers on the host's network share abstract sockets, but not a PID namespace.
    private static UnixDomainSocketEndPoint Address => new($"\0actorbroker-health-{new FileInfo("/proc/self/ns/pid").LinkTarget}");

    /// <summary>Responds to checks until it is cancelled.</summary>
    public static async Task ServeAsync(Func<bool> isHealthy, CancellationToken cancellation)
    {
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            listener.Bind(Address);
            listener.Listen();
        }
        catch (SocketException)
        {
            // The check reports on the first node of a container that runs several.
            return;
        }

        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                using var check = await listener.AcceptAsync(cancellation).ConfigureAwait(false);
                _ = await check.SendAsync(new[] { (byte)(isHealthy() ? 1 : 0) }, cancellation).ConfigureAwait(false);
            }
            catch (Exception error) when (error is SocketException or OperationCanceledException)
            {
                // The check gave up, or the node stops.
                await Task.Delay(100, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    public static bool Check()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = TimeoutMs };
        try
        {
            socket.Connect(Address);
            Span<byte> response = stackalloc byte[1];
            if (socket.Receive(response) == 1 && response[0] == 1)
            {
                return true;
            }

            Console.Error.WriteLine("The node is not ready. See its log.");
        }
        catch (SocketException error)
        {
            Console.Error.WriteLine($"The node did not respond: {error.Message}.");
        }

        return false;
    }
}
