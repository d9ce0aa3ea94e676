using System.Diagnostics;

namespace ActorBroker.Faults.Progress;

/// <summary>Measures the longest time between two successful operations of one client. Thread-safe.</summary>
/// <param name="family">The API family that the client uses.</param>
/// <param name="subject">What it uses the APIs on, such as a partition or a group.</param>
internal sealed class ProgressMeter(string family, string subject)
{
    private readonly Lock gate = new();
    private long lastSuccess = Stopwatch.GetTimestamp();
    private TimeSpan longest;
    private int successes;

    public string Family => family;

    public string? LastError { get; set; }

    public int Successes => Volatile.Read(ref successes);

    /// <summary>Gets the longest pause since <see cref="Reset"/>, including one that has not ended.</summary>
    public TimeSpan LongestPause
    {
        get
        {
            lock (gate)
            {
                return TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(lastSuccess).Ticks));
            }
        }
    }

    public void RecordSuccess()
    {
        lock (gate)
        {
            (longest, lastSuccess) = (LongestPause, Stopwatch.GetTimestamp());
            successes++;
        }
    }

    public void Reset()
    {
        lock (gate)
        {
            (longest, LastError) = (TimeSpan.Zero, null);
        }
    }

    public override string ToString() => $"{family} of {subject} paused for {LongestPause.TotalSeconds:0.0} s ({LastError ?? "no error"})";
}
