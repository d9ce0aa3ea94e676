using ActorBroker.Storage.Files;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>This node's share of a link's bandwidth limit. Thread-safe.</summary>
internal sealed class LinkBandwidth
{
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider time;
    private readonly BandwidthLimit limit;

    public LinkBandwidth(TimeProvider time) => (this.time, limit) = (time, new BandwidthLimit(() => BytesPerSecond, time));

    public double BytesPerSecond { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = double.PositiveInfinity;

    public void Charge(long bytes) => limit.Charge(bytes);

    /// <summary>Waits until the bytes charged so far are paid for. Later charges do not extend the wait, so no caller starves.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        var wait = limit.Charge(0);
        while (wait > TimeSpan.Zero)
        {
            await Task.Delay(Min(wait, RecheckInterval), time, cancellation).ConfigureAwait(false);
            wait = Min(wait - RecheckInterval, limit.Charge(0));
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
