using System.Buffers.Binary;
using ActorBroker.Model;

namespace ActorBroker.Node.Gateway;

/// <summary>Gives the cluster's time to a dedicated worker, which sends no heartbeats to the controller.</summary>
/// <remarks>A broker responds to the tunnel with its Unix time in milliseconds, or with 0 while its own clock is unchecked.</remarks>
internal static class WorkerClock
{
    public const string Service = "clock";

    private const int TimeoutMs = 5000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Responds to a worker, and closes the tunnel.</summary>
    public static async Task RespondAsync(Stream tunnel, TimeProvider clock)
    {
        await using (tunnel.ConfigureAwait(false))
        {
            var response = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(response, clock.ExpiryNowMs());
            await tunnel.WriteAsync(response).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Queries the live brokers in rotation until the node stops.</summary>
    public static async Task FollowAsync(ClusterClock clock, WorkerTarget worker, CancellationToken stop)
    {
        var closed = 0;
        var hasResponse = false;
        for (var round = 0; ; round++)
        {
            var brokers = worker.Cluster.Image.Brokers.Values.Where(static broker => !broker.Fenced).ToList();
            var query = brokers is [] ? Task.CompletedTask : QueryAsync(clock, worker.Peers, brokers[round % brokers.Count].Id, stop);
            await query.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            hasResponse |= brokers is not [] && query.IsCompletedSuccessfully;

            // A broker of an earlier release closes the tunnel. If all do, there is nothing to compare with.
            closed = query.Exception?.InnerException is EndOfStreamException ? closed + 1 : 0;
            if (closed > brokers.Count && !hasResponse)
            {
                clock.Synchronize(clock.LocalMs, 0);
            }

            await Task.Delay(clock.IsChecked() ? Interval : RetryInterval, clock, stop).ConfigureAwait(false);
        }
    }

    private static async Task QueryAsync(ClusterClock clock, PeerTunnels peers, NodeId broker, CancellationToken stop)
    {
        using var timeout = clock.Timeout(TimeoutMs, stop);
        var sentMs = clock.NowMs();
        using var tunnel = await peers.OpenAsync(broker, TunnelHeader.EncodePeer(Service), timeout.Token).ConfigureAwait(false);
        var response = new byte[sizeof(long)];
        await tunnel.ReadExactlyAsync(response, timeout.Token).ConfigureAwait(false);
        if (BinaryPrimitives.ReadInt64BigEndian(response) is > 0 and var clusterTimeMs)
        {
            clock.Synchronize(clusterTimeMs, clock.NowMs() - sentMs);
        }
    }
}
