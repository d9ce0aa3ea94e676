using ActorBroker.Replicas.Replicating;

namespace ActorBroker.Tiering.Stores;

/// <summary>Limits a broker's average transfer rate in one direction. A new rate also applies to waiting transfers.</summary>
/// <param name="bytesPerSecond">The current rate; <see cref="long.MaxValue"/> for no limit.</param>
internal sealed class TransferQuota(Func<long> bytesPerSecond, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ReplicationThrottle throttle =
        new(() => bytesPerSecond() is < long.MaxValue and var rate ? rate : double.PositiveInfinity, time);

    /// <summary>Reserves the bytes of a transfer, and waits until the rate has covered all earlier transfers.</summary>
    public async Task AcquireAsync(long bytes, CancellationToken cancellation)
    {
        var start = throttle.Reserve(bytes) - bytes;
        while (!throttle.IsDue(start))
        {
            await Task.Delay(PollInterval, time, cancellation).ConfigureAwait(false);
        }
    }
}
