using System.Diagnostics;
using System.Numerics;

namespace ActorBroker.Model.Metrics;

/// <summary>
/// A distribution of times for the hot path. A time costs two additions (<see cref="TallySet"/>): one in a bucket, whose width is a quarter of its beginning, and one to the sum. Any thread.
/// </summary>
public sealed class Durations
{
    private const int Buckets = 132;
    private const int Sum = Buckets;

    /// <summary>Quantiles are those of the last one to two of these.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private static readonly double MicrosecondsOfTick = 1_000_000.0 / Stopwatch.Frequency;
    private static readonly long[] Nothing = new long[Buckets];

    private readonly TallySet tallies = new(Buckets + 1);
    private readonly Lock gate = new();
    private long[] older = Nothing;
    private long[] old = Nothing;
    private long oldAt = Stopwatch.GetTimestamp();

    public long Count
    {
        get
        {
            var count = 0L;
            for (var i = 0; i < Buckets; i++)
            {
                count += tallies[i];
            }

            return count;
        }
    }

    public double TotalMs => tallies[Sum] / 1_000.0;

    /// <summary>Adds the time between two moments.</summary>
    /// <param name="from">As <see cref="Stopwatch.GetTimestamp"/> has it.</param>
    /// <param name="to">The same; when it is earlier, no time has passed.</param>
    public void Add(long from, long to)
    {
        var microseconds = (long)(Math.Max(0, to - from) * MicrosecondsOfTick);
        tallies.Add(BucketOf(microseconds), 1);
        tallies.Add(Sum, microseconds);
    }

    public void AddSince(long from) => Add(from, Stopwatch.GetTimestamp());

    public void AddMs(double ms) => Add(0, (long)(ms * 1_000 / MicrosecondsOfTick));

    /// <summary>The times of the last minutes; of all the time since somebody last asked when that is longer ago.</summary>
    internal RecentDurations Recent()
    {
        var now = new long[Buckets];
        for (var i = 0; i < Buckets; i++)
        {
            now[i] = tallies[i];
        }

        lock (gate)
        {
            if (Stopwatch.GetElapsedTime(oldAt) >= Window)
            {
                (older, old, oldAt) = (old, now, Stopwatch.GetTimestamp());
            }

            return new RecentDurations(now, older);
        }
    }

    /// <summary>Times below four microseconds have a bucket each, above them there are four for each power of two.</summary>
    internal static int BucketOf(long microseconds)
    {
        if (microseconds < 4)
        {
            return (int)microseconds;
        }

        var power = BitOperations.Log2((ulong)microseconds);
        return Math.Min(Buckets - 1, (power - 1) * 4 + (int)((microseconds >> (power - 2)) & 3));
    }

    /// <summary>Where a bucket begins, in microseconds.</summary>
    internal static long BeginOf(int bucket) => bucket < 4 ? bucket : (long)(4 + bucket % 4) << (bucket / 4 - 1);
}

/// <summary>The times that came between two looks at a distribution.</summary>
internal readonly struct RecentDurations(long[] now, long[] before)
{
    /// <summary>The time that so large a part of them did not pass, in milliseconds; 0 when there were none.</summary>
    public double QuantileMs(double quantile)
    {
        var count = 0L;
        for (var i = 0; i < now.Length; i++)
        {
            count += now[i] - before[i];
        }

        var rank = Math.Max(1, (long)Math.Ceiling(count * quantile));
        for (var i = 0; i < now.Length && count > 0; i++)
        {
            var here = now[i] - before[i];
            if (rank <= here)
            {
                // As if the times of a bucket lay evenly in it.
                var (begin, end) = (Durations.BeginOf(i), Durations.BeginOf(i + 1));
                return (begin + (end - begin) * (double)rank / here) / 1_000;
            }

            rank -= here;
        }

        return 0;
    }
}
