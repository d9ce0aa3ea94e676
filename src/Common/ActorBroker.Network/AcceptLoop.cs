using System.Net.Sockets;

namespace ActorBroker.Network;

/// <summary>The accept loop of the services' ports and the metrics port.</summary>
internal static class AcceptLoop
{
    /// <summary>The process may be out of file descriptors, in which case an immediate retry would fail too.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Accepts connections until the token is canceled or the socket is closed.</summary>
    /// <param name="serve">Takes ownership of a connection. Further clients wait in the backlog until it completes.</param>
    public static async Task RunAsync(Socket listener, Func<Socket, Task> serve, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            Socket connection;
            try
            {
                connection = await listener.AcceptAsync(stopping).ConfigureAwait(false);
            }
            catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException
                or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(RetryDelay, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            await serve(connection).ConfigureAwait(false);
        }
    }
}
