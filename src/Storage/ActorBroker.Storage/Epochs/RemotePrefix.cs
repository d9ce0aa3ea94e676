using System.Buffers.Binary;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Storage.Epochs;

/// <summary>
/// What a replica must know about the offsets that exist only in the remote store. It has the same encoding on disk and
/// between nodes. See docs/formats/checkpoints.md.
/// </summary>
/// <param name="Epochs">The leader epochs below <paramref name="LocalStart"/>.</param>
/// <param name="Producers">The producer snapshot at <paramref name="LocalStart"/>; empty if no producer is known.</param>
internal sealed record RemotePrefix(Offset LogStart, Offset LocalStart, LeaderEpochCache Epochs, byte[] Producers)
{
    private const short Version = 0;
    private const int VersionAt = 4;
    private const int LogStartAt = 6;
    private const int LocalStartAt = 14;
    private const int CountAt = 22;
    private const int EpochsAt = 26;
    private const int EpochSize = 12;

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static RemotePrefix? TryDecode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < EpochsAt
            || BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Compute(bytes[VersionAt..])
            || BinaryPrimitives.ReadInt16BigEndian(bytes[VersionAt..]) != Version)
        {
            return null;
        }

        var (logStart, localStart) = (ReadOffset(bytes[LogStartAt..]), ReadOffset(bytes[LocalStartAt..]));
        var count = BinaryPrimitives.ReadUInt32BigEndian(bytes[CountAt..]);
        var rest = bytes[EpochsAt..];
        if (logStart < Offset.Zero || localStart < logStart || count > rest.Length / EpochSize)
        {
            return null;
        }

        var epochs = LeaderEpochCache.Empty;
        for (var i = 0; i < count; i++, rest = rest[EpochSize..])
        {
            epochs = epochs.With(new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(rest)), ReadOffset(rest[sizeof(int)..]));
        }

        return new RemotePrefix(logStart, localStart, epochs, rest.ToArray());
    }

    public byte[] Encode()
    {
        var bytes = new byte[EpochsAt + (Epochs.Entries.Length * EpochSize) + Producers.Length];
        BinaryPrimitives.WriteInt16BigEndian(bytes.AsSpan(VersionAt), Version);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(LogStartAt), LogStart.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(LocalStartAt), LocalStart.Value);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(CountAt), Epochs.Entries.Length);
        var rest = bytes.AsSpan(EpochsAt);
        foreach (var (epoch, start) in Epochs.Entries)
        {
            BinaryPrimitives.WriteInt32BigEndian(rest, epoch.Value);
            BinaryPrimitives.WriteInt64BigEndian(rest[sizeof(int)..], start.Value);
            rest = rest[EpochSize..];
        }

        Producers.CopyTo(rest);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes.AsSpan(VersionAt)));
        return bytes;
    }

    /// <summary>Returns the epochs of both tiers.</summary>
    public LeaderEpochCache FollowedBy(LeaderEpochCache local) =>
        LeaderEpochCache.From([.. Epochs.Entries, .. local.Entries.ToArray().Where(entry => entry.Epoch > Epochs.LatestEpoch)]);

    private static Offset ReadOffset(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadInt64BigEndian(bytes));
}
