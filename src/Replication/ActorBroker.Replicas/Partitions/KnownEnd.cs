using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>A new leader's high watermark can lag behind acknowledged records, so nothing may be derived from it yet (KIP-207).</summary>
internal static class KnownEnd
{
    private const int MaxPollMs = 100;

    /// <summary>Returns the high watermark, or an unknown offset unless this node leads the partition and knows its end.</summary>
    public static Offset Of(Partition? partition) => partition is { IsServing: true, Offsets: { IsBehindItsEpoch: false } offsets }
        ? offsets.Latest(ReadIsolation.HighWatermark).Offset
        : Offset.Unknown;

    /// <summary>Waits until the end is known and has reached a minimum. Returns null if the leader epoch ends first.</summary>
    public static async Task<PartitionOffsets?> WaitAsync(
        Partition partition, LeaderEpoch epoch, Offset minimum, CancellationToken cancellation)
    {
        for (var delayMs = 1; ; delayMs = Math.Min(delayMs + 1, MaxPollMs))
        {
            if (partition is not { IsServing: true, Offsets: { } offsets } || offsets.LeaderEpoch != epoch)
            {
                return null;
            }

            if (!offsets.IsBehindItsEpoch && offsets.Latest(ReadIsolation.HighWatermark).Offset >= minimum)
            {
                return offsets;
            }

            await Task.Delay(delayMs, cancellation).ConfigureAwait(false);
        }
    }
}
