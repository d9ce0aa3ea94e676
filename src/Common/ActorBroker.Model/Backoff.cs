namespace ActorBroker.Model;

/// <summary>Exponential backoff: a delay that doubles with each consecutive failure, up to a limit.</summary>
/// <param name="InitialMs">The delay after the first failure.</param>
/// <param name="MaxMs">The longest delay before jitter. It also limits the first delay.</param>
internal readonly record struct Backoff(long InitialMs, long MaxMs)
{
    /// <summary>Gets the fraction by which <see cref="Delay(int, Random)"/> varies in either direction; by default Kafka's 0.2.</summary>
    public double Jitter { get; init; } = 0.2;

    /// <summary>Returns the delay without jitter.</summary>
    /// <param name="failures">The number of consecutive failures, from 1.</param>
    public long DelayMs(int failures) => (long)Math.Min(MaxMs, Math.ScaleB(InitialMs, Math.Max(0, failures - 1)));

    /// <inheritdoc cref="DelayMs"/>
    public TimeSpan Delay(int failures) => Timeout(DelayMs(failures));

    /// <summary>Returns the delay with jitter, so that clients that failed together do not retry together.</summary>
    public TimeSpan Delay(int failures, Random random) => Timeout(DelayMs(failures) * (1 + (Jitter * ((2 * random.NextDouble()) - 1))));

    // Timers reject longer timeouts.
    private static TimeSpan Timeout(double ms) => TimeSpan.FromMilliseconds(Math.Min(int.MaxValue, ms));
}
