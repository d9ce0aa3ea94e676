using System.Buffers.Text;
using System.Globalization;
using System.Numerics;

namespace ActorBroker.Client.Hosting;

/// <summary>
/// The finished offsets above a committed offset, stored in the commit's metadata so that the next owner skips them.
/// The format is in docs/formats/hosted-consumer-offsets.md.
/// </summary>
/// <param name="LeaderEpoch">The highest leader epoch of the finished records.</param>
/// <param name="TimestampMs">The highest timestamp of the finished records.</param>
/// <param name="Ranges">Ascending ranges that do not touch. Each excludes its end.</param>
internal sealed record FinishedOffsets(int LeaderEpoch, long TimestampMs, List<(long Start, long End)> Ranges)
{
    /// <summary>The default of the broker's <c>offset.metadata.max.bytes</c>.</summary>
    public const int MaxLength = 4096;

    private const string Prefix = "finished.v1";

    /// <summary>Returns an upper bound of the bits that a record adds, however the runs around it turn out.</summary>
    /// <param name="distance">The difference between the record's offset and that of its predecessor.</param>
    public static int MaxBitsOf(long distance) => (2 * BitOperations.Log2((ulong)distance)) + 2;

    /// <summary>Returns null for metadata of another application, or metadata that was copied to another offset.</summary>
    public static FinishedOffsets? Decode(OffsetAndMetadata commit)
    {
        if (commit.Metadata?.Split(':') is not [Prefix, var offset, var epoch, var timestamp, var runs]
            || offset != commit.Offset.ToString(CultureInfo.InvariantCulture)
            || !int.TryParse(epoch, CultureInfo.InvariantCulture, out var leaderEpoch)
            || !long.TryParse(timestamp, CultureInfo.InvariantCulture, out var timestampMs)
            || !Base64Url.IsValid(runs))
        {
            return null;
        }

        var bytes = Base64Url.DecodeFromChars(runs);
        var (ranges, bit, end) = (new List<(long, long)>(), 0, commit.Offset - 1);
        while (Read(bytes, ref bit) is > 0 and var gap)
        {
            var length = Read(bytes, ref bit);
            if (length <= 0 || (Int128)end + gap + length > long.MaxValue)
            {
                return null;
            }

            ranges.Add((end + gap, end + gap + length));
            end += gap + length;
        }

        return new FinishedOffsets(leaderEpoch, timestampMs, ranges);
    }

    /// <summary>Encodes the lowest ranges that fit, or returns null if there are none. The others will be repeated.</summary>
    public string? Encode(long committedOffset, int maxLength)
    {
        var header = string.Create(CultureInfo.InvariantCulture, $"{Prefix}:{committedOffset}:{LeaderEpoch}:{TimestampMs}:");
        var bytes = new byte[Math.Max(0, maxLength - header.Length) / 4 * 3];
        var (bit, previousEnd) = (0, committedOffset - 1);
        foreach (var (start, end) in Ranges)
        {
            if (bit + BitsOf(start - previousEnd) + BitsOf(end - start) > 8 * bytes.Length)
            {
                break;
            }

            Write(bytes, ref bit, start - previousEnd);
            Write(bytes, ref bit, end - start);
            previousEnd = end;
        }

        return bit == 0 ? null : header + Base64Url.EncodeToString(bytes.AsSpan(0, (bit + 7) / 8));
    }

    private static int BitsOf(long value) => (2 * BitOperations.Log2((ulong)value)) + 1;

    /// <summary>Writes a positive number in Elias gamma code: its bits, after one zero for each bit but the first.</summary>
    private static void Write(byte[] bytes, ref int bit, long value)
    {
        var highest = BitOperations.Log2((ulong)value);
        bit += highest;
        for (var i = highest; i >= 0; i--, bit++)
        {
            bytes[bit / 8] |= (byte)(((value >> i) & 1) << (7 - (bit % 8)));
        }
    }

    /// <summary>Returns 0 if no complete number is left.</summary>
    private static long Read(byte[] bytes, ref int bit)
    {
        var zeros = 0;
        while (bit < 8 * bytes.Length && BitAt(bytes, bit) == 0)
        {
            (zeros, bit) = (zeros + 1, bit + 1);
        }

        if (zeros > 62 || bit + zeros >= 8 * bytes.Length)
        {
            return 0;
        }

        var value = 0L;
        for (var i = 0; i <= zeros; i++)
        {
            value = (value << 1) + BitAt(bytes, bit++);
        }

        return value;
    }

    private static int BitAt(byte[] bytes, int bit) => (bytes[bit / 8] >> (7 - (bit % 8))) & 1;
}
