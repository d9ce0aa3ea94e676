using System.Buffers.Binary;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Epochs;

namespace ActorBroker.Storage.Segments;

/// <summary>What a segment held when a manifest was written.</summary>
/// <param name="MaxTimestamp">Null unless it was checked against the batches.</param>
/// <param name="AbortedCount">The entries of the transaction index; -1 if the index was damaged.</param>
internal readonly record struct SegmentRecord(
    Offset BaseOffset, int Size, long? MaxTimestamp, Offset MaxTimestampOffset, int AbortedCount, uint AbortedChecksum)
{
    public static SegmentRecord Of(Segment segment) => new(
        segment.BaseOffset,
        segment.Size,
        segment.IsTimestampVerified ? segment.MaxTimestamp : null,
        segment.IsTimestampVerified ? segment.MaxTimestampOffset : Offset.Unknown,
        segment.Aborted.IsDamaged ? -1 : segment.Aborted.Count,
        segment.Aborted.Checksum);
}

/// <summary>
/// A checksummed summary of a partition directory, against which a start checks Kafka's files. The log may have grown
/// since, but nothing that the manifest lists has been removed. See docs/formats/checkpoints.md.
/// </summary>
internal sealed record LogManifest
{
    private const int Version = 0;
    private const long NoTimestamp = long.MinValue;

    public required TopicId TopicId { get; init; }

    public required Offset LogStart { get; init; }

    public required Offset LogEnd { get; init; }

    public required Offset RecoveryPoint { get; init; }

    public required Offset TombstoneWatermark { get; init; }

    public required bool HasRemotePrefix { get; init; }

    public required LeaderEpochCache Epochs { get; init; }

    /// <summary>Gets the segments, oldest first. The last one was active.</summary>
    public required SegmentRecord[] Segments { get; init; }

    /// <summary>Returns null if the bytes are damaged, or belong to another partition.</summary>
    public static LogManifest? TryDecode(byte[] bytes, TopicPartition partition)
    {
        if (bytes.Length <= 2 * sizeof(int) || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Checksum(bytes, partition))
        {
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(bytes, sizeof(uint), bytes.Length - sizeof(uint)));
        return reader.ReadInt32() != Version ? null : new LogManifest
        {
            TopicId = new TopicId(new Guid(reader.ReadBytes(16))),
            LogStart = ReadOffset(),
            LogEnd = ReadOffset(),
            RecoveryPoint = ReadOffset(),
            TombstoneWatermark = ReadOffset(),
            HasRemotePrefix = reader.ReadBoolean(),
            Epochs = LeaderEpochCache.From(ReadList(() => new EpochStart(new LeaderEpoch(reader.ReadInt32()), ReadOffset()))),
            Segments = ReadList(() => new SegmentRecord(
                ReadOffset(), reader.ReadInt32(), ReadTimestamp(), ReadOffset(), reader.ReadInt32(), reader.ReadUInt32())),
        };

        Offset ReadOffset() => new(reader.ReadInt64());

        long? ReadTimestamp() => reader.ReadInt64() is var timestamp and not NoTimestamp ? timestamp : null;

        T[] ReadList<T>(Func<T> read) => [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => read())];
    }

    public byte[] Encode(TopicPartition partition)
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(0u);
        writer.Write(Version);
        writer.Write(TopicId.Value.ToByteArray());
        writer.Write(LogStart.Value);
        writer.Write(LogEnd.Value);
        writer.Write(RecoveryPoint.Value);
        writer.Write(TombstoneWatermark.Value);
        writer.Write(HasRemotePrefix);
        writer.Write(Epochs.Entries.Length);
        foreach (var (epoch, start) in Epochs.Entries)
        {
            writer.Write(epoch.Value);
            writer.Write(start.Value);
        }

        writer.Write(Segments.Length);
        foreach (var segment in Segments)
        {
            writer.Write(segment.BaseOffset.Value);
            writer.Write(segment.Size);
            writer.Write(segment.MaxTimestamp ?? NoTimestamp);
            writer.Write(segment.MaxTimestampOffset.Value);
            writer.Write(segment.AbortedCount);
            writer.Write(segment.AbortedChecksum);
        }

        var bytes = stream.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Checksum(bytes, partition));
        return bytes;
    }

    private static uint Checksum(byte[] bytes, TopicPartition partition) =>
        Crc32C.Append(Crc32C.Compute(Encoding.UTF8.GetBytes(partition.ToString())), bytes.AsSpan(sizeof(uint)));
}
