using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// Token buckets of the clients that create and delete partitions, one token for a partition (KIP-599). A bucket is the moment at which it is full: from its level up to there tokens come at the quota's rate. So a full
/// one needs no memory, and a new controller begins with full ones. An immutable value.
/// </summary>
/// <param name="FullAtMs">By who is counted together; milliseconds since <see cref="MonotonicTime.Zero"/>.</param>
/// <param name="SweepAt">With so many buckets the full ones are thrown away.</param>
public sealed record MutationBuckets(ImmutableDictionary<(string User, string ClientId), double> FullAtMs, int SweepAt)
{
    private const int LeastSweepAt = 1_000;

    public static MutationBuckets Full { get; } = new(ImmutableDictionary<(string User, string ClientId), double>.Empty, LeastSweepAt);

    /// <summary>For how long a client has to wait until its bucket is not overdrawn any more, in milliseconds; 0 when it is not.</summary>
    /// <param name="burstMs">For how long a bucket fills: it holds what comes in that time.</param>
    public int WaitMs(in AppliedQuota quota, MonotonicTime now, long burstMs)
    {
        var overdrawnMs = FullAtMs.GetValueOrDefault((quota.User, quota.ClientId)) - (now - MonotonicTime.Zero) - burstMs;
        return (int)Math.Clamp(Math.Floor(overdrawnMs + 0.5), 0, int.MaxValue);
    }

    /// <summary>The buckets after a client took tokens, which it may do beyond the last one.</summary>
    public MutationBuckets Take(in AppliedQuota quota, int partitions, MonotonicTime now)
    {
        var nowMs = (double)(now - MonotonicTime.Zero);
        var client = (quota.User, quota.ClientId);
        var after = FullAtMs.SetItem(client, Math.Max(nowMs, FullAtMs.GetValueOrDefault(client)) + (partitions * 1_000.0 / quota.Limit));
        if (after.Count < SweepAt)
        {
            return this with { FullAtMs = after };
        }

        after = after.RemoveRange(after.Where(bucket => bucket.Value <= nowMs).Select(static bucket => bucket.Key));
        return new MutationBuckets(after, Math.Max(LeastSweepAt, 2 * after.Count));
    }
}
