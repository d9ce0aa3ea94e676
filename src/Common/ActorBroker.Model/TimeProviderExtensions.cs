namespace ActorBroker.Model;

/// <summary>Deadlines and timeouts on a <see cref="TimeProvider"/>.</summary>
internal static class TimeProviderExtensions
{
    /// <summary>Returns monotonic milliseconds since an arbitrary start, like <see cref="Environment.TickCount64"/>.</summary>
    public static long NowMs(this TimeProvider time) => time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>Returns false until a clustered node has learned the cluster's time. Nothing may expire by age before that.</summary>
    public static bool IsChecked(this TimeProvider time) => time is not ClusterClock { Condition: ClockCondition.Unconfirmed };

    /// <summary>Returns the Unix time in milliseconds by which data expires; 0 unless <see cref="IsChecked"/>.</summary>
    public static long ExpiryNowMs(this TimeProvider time) => time.IsChecked() ? time.GetUtcNow().ToUnixTimeMilliseconds() : 0;

    /// <summary>Creates a source that is canceled after a delay, or with another token. <c>CancelAfter</c> uses the same clock.</summary>
    public static CancellationTokenSource Timeout(this TimeProvider time, TimeSpan delay, CancellationToken linked = default) =>
        new LinkedTimeout(delay, time, linked);

    /// <inheritdoc cref="Timeout(TimeProvider, TimeSpan, CancellationToken)"/>
    public static CancellationTokenSource Timeout(this TimeProvider time, long delayMs, CancellationToken linked = default) =>
        new LinkedTimeout(TimeSpan.FromMilliseconds(delayMs), time, linked);

    private sealed class LinkedTimeout : CancellationTokenSource
    {
        private readonly CancellationTokenRegistration link;

        public LinkedTimeout(TimeSpan delay, TimeProvider time, CancellationToken linked)
            : base(delay, time) => link = linked.UnsafeRegister(static self => ((LinkedTimeout)self!).Cancel(), this);

        protected override void Dispose(bool disposing)
        {
            link.Dispose();
            base.Dispose(disposing);
        }
    }
}
