namespace ActorBroker.Replicas.Pacing;

/// <summary>A histogram of request latencies from 1 ms to a minute, with buckets 19 % apart.</summary>
internal sealed class LatencyCounts
{
    private const int BucketsPerDoubling = 4;
    private const int Buckets = 64;

    private readonly int[] counts = new int[Buckets];

    public int Total => counts.Sum();

    /// <summary>Gets the upper bound of the bucket that holds the 99th percentile; at least 1 ms.</summary>
    public double P99Ms
    {
        get
        {
            var (bucket, slower) = (Buckets - 1, Total / 100);
            while (bucket > 0 && counts[bucket] <= slower)
            {
                slower -= counts[bucket--];
            }

            return Math.Pow(2, (double)bucket / BucketsPerDoubling);
        }
    }

    /// <summary>Counts a request. Thread-safe, also during <see cref="MoveTo"/>.</summary>
    public void Add(double latencyMs) => Interlocked.Increment(ref counts[BucketOf(latencyMs)]);

    public int CountAbove(double latencyMs) => counts.Skip(BucketOf(latencyMs) + 1).Sum();

    public void AddTo(LatencyCounts target)
    {
        for (var i = 0; i < Buckets; i++)
        {
            target.counts[i] += counts[i];
        }
    }

    public void MoveTo(LatencyCounts target)
    {
        for (var i = 0; i < Buckets; i++)
        {
            target.counts[i] += Interlocked.Exchange(ref counts[i], 0);
        }
    }

    // Rounding keeps a bucket's upper bound in that bucket.
    private static int BucketOf(double latencyMs) =>
        latencyMs <= 1 ? 0 : (int)Math.Min(Buckets - 1, Math.Ceiling(Math.Round(Math.Log2(latencyMs) * BucketsPerDoubling, 6)));
}
