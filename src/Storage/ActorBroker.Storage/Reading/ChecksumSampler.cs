using System.Diagnostics;
using ActorBroker.Model;

namespace ActorBroker.Storage.Reading;

/// <summary>
/// Chooses the reads of a log whose checksums are verified, which costs a copy of bytes that are otherwise sent without
/// one. All reads are verified up to a rate for the whole process. Beyond it, only a read that repeats an offset is: a
/// client that rejects a batch fetches it again. Thread-safe; a lost race only verifies one read more or less.
/// </summary>
internal sealed class ChecksumSampler
{
    /// <summary>About 1 % of one core.</summary>
    private const long BytesPerSecond = 16 << 20;
    private const int MinChargedBytes = 8 << 10;

    /// <summary>Consumers of the newest records also repeat each other's offsets.</summary>
    private const int MaxRepeatsPerSecond = 4;
    private const int SlotBits = 4;

    private static long paidUntil;

    private long[]? recentOffsets;
    private long nextRepeatAt;

    public bool ShouldVerify(Offset from, int bytes)
    {
        var now = Stopwatch.GetTimestamp();
        return TryCharge(bytes, now) || IsRepeated(from, now);
    }

    /// <summary>Notes a read, and returns whether it repeats a recent one and may be verified now.</summary>
    /// <param name="now">A <see cref="Stopwatch"/> timestamp.</param>
    public bool IsRepeated(Offset from, long now)
    {
        var recent = recentOffsets ??= new long[1 << SlotBits];
        var slot = (int)(((ulong)from.Value * 0x9E3779B97F4A7C15) >> (64 - SlotBits));
        if (Interlocked.Exchange(ref recent[slot], ~from.Value) != ~from.Value || now < Volatile.Read(ref nextRepeatAt))
        {
            return false;
        }

        Volatile.Write(ref nextRepeatAt, now + (Stopwatch.Frequency / MaxRepeatsPerSecond));
        return true;
    }

    private static bool TryCharge(int bytes, long now)
    {
        var paid = Math.Max(Volatile.Read(ref paidUntil), now - Stopwatch.Frequency);
        if (paid > now)
        {
            return false;
        }

        Volatile.Write(ref paidUntil, paid + (Math.Max(bytes, MinChargedBytes) * Stopwatch.Frequency / BytesPerSecond));
        return true;
    }
}
