using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Sends a request to another broker without waiting for a broker that is known to be gone.</summary>
internal static class BrokerRequests
{
    /// <summary>The timeout while this node has no controller, and so cannot learn that the other broker is fenced.</summary>
    public static readonly TimeSpan IsolatedTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the response, or null if the timeout expires or the broker is fenced or restarts first.</summary>
    /// <param name="cluster">Null to rely on the timeout only.</param>
    public static async Task<TResponse?> AskBrokerAsync<TResponse>(
        this ICanTell service, object request, NodeId broker, ClusterState? cluster, TimeSpan timeout)
        where TResponse : class
    {
        var registration = Registration();
        using var abandon = new CancellationTokenSource();
        var response = service.Ask<TResponse>(request, timeout, abandon.Token);
        for (var waited = TimeSpan.Zero; !response.IsCompleted; waited += CheckInterval)
        {
            if (Registration() != registration || (cluster is { IsControllerUnreachable: true } && waited >= IsolatedTimeout))
            {
                await abandon.CancelAsync().ConfigureAwait(false);
            }

            await ((Task)response).WaitAsync(CheckInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            return await response.ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return null;
        }

        BrokerEpoch? Registration() => cluster?.Image.Brokers.GetValueOrDefault(broker) is { Fenced: false } active ? active.Epoch : null;
    }
}
