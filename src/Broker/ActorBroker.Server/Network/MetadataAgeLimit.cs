using ActorBroker.Metadata;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>
/// Applies <c>cluster.membership.max-metadata-age</c>: a node whose metadata the controller has not confirmed for that long
/// serves no clients, because their permissions may have been revoked. Thread-safe.
/// </summary>
/// <param name="nowMs">Returns <see cref="Environment.TickCount64"/>.</param>
internal sealed class MetadataAgeLimit(ClusterState cluster, int maxAgeMs, Func<long> nowMs, ILogger logger)
{
    public const string Reason = "this node's metadata is older than cluster.membership.max-metadata-age";

    /// <summary>The limit is created when the node has just registered.</summary>
    private long confirmedAt = nowMs();
    private bool wasExceeded;

    public bool IsExceeded()
    {
        // A controller that is cut off together with this node keeps responding until it notices that.
        if (!cluster.Connectivity.IsQuorumLost && cluster.MetadataConfirmedAt is var latest && latest > Volatile.Read(ref confirmedAt))
        {
            Volatile.Write(ref confirmedAt, latest);
        }

        var ageMs = nowMs() - Volatile.Read(ref confirmedAt);
        var isExceeded = ageMs > maxAgeMs;
        if (isExceeded != Volatile.Read(ref wasExceeded) && Interlocked.Exchange(ref wasExceeded, isExceeded) != isExceeded)
        {
            if (isExceeded)
            {
                MetadataAgeTrace.Exceeded(logger, ageMs);
            }
            else
            {
                MetadataAgeTrace.Resumed(logger);
            }
        }

        return isExceeded;
    }
}
