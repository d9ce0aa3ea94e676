namespace ActorBroker.Storage.Files;

/// <summary>Keeps a background reader or writer below a rate, by making it wait. Any thread: those that share a limit share its rate.</summary>
/// <param name="bytesPerSecond">The rate, asked for at each charge; <see cref="double.PositiveInfinity"/> or more than any disk for none.</param>
/// <param name="time">The clock.</param>
public sealed class BandwidthLimit(Func<double> bytesPerSecond, TimeProvider? time = null)
{
    /// <summary>Credit does not gather for longer than this, so that a pause is not followed by a burst.</summary>
    private static readonly TimeSpan MaxCredit = TimeSpan.FromMilliseconds(300);

    /// <summary>After so long a waiter looks whether the rate is another one now.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(500);

    private readonly TimeProvider time = time ?? TimeProvider.System;
    private readonly Lock gate = new();
    private TimeSpan paidUntil = TimeSpan.MinValue;
    private double paidRate;

    /// <param name="bytesPerSecond">The rate, for ever.</param>
    /// <param name="time">The clock.</param>
    public BandwidthLimit(double bytesPerSecond, TimeProvider? time = null)
        : this(() => bytesPerSecond, time)
    {
    }

    public static BandwidthLimit None { get; } = new(double.PositiveInfinity);

    /// <summary>How long the caller has to wait before it may go on after using <paramref name="bytes"/>.</summary>
    public TimeSpan Charge(long bytes)
    {
        var rate = bytesPerSecond();
        if (double.IsInfinity(rate))
        {
            return TimeSpan.Zero;
        }

        lock (gate)
        {
            var now = time.GetElapsedTime(0);
            if (paidUntil < now - MaxCredit)
            {
                paidUntil = now - MaxCredit;
            }
            else if (paidUntil > now && paidRate != rate)
            {
                paidUntil = now + ((paidUntil - now) * (paidRate / rate));
            }

            paidRate = rate;
            paidUntil += TimeSpan.FromSeconds(bytes / rate);
            return paidUntil > now ? paidUntil - now : TimeSpan.Zero;
        }
    }

    /// <summary>Waits as long as <see cref="Charge"/> says, and not as long when the rate is raised meanwhile. Throws <see cref="OperationCanceledException"/>.</summary>
    public void Take(long bytes, CancellationToken cancellation)
    {
        var rate = bytesPerSecond();
        for (var wait = Charge(bytes); wait > TimeSpan.Zero;)
        {
            var step = wait < LookInterval ? wait : LookInterval;
            cancellation.WaitHandle.WaitOne(step);
            cancellation.ThrowIfCancellationRequested();
            var latest = bytesPerSecond();
            wait = double.IsInfinity(latest) ? TimeSpan.Zero : (wait - step) * (double.IsInfinity(rate) ? 1 : rate / latest);
            rate = latest;
        }

        cancellation.ThrowIfCancellationRequested();
    }
}
