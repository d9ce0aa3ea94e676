using System.Buffers.Binary;
using ActorBroker.ObjectStorage;
using ActorBroker.Records;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Tiering.Format;

/// <summary>Encodes and decodes segment manifests, as described in docs/formats/remote-store.md.</summary>
internal static class SegmentManifestCodec
{
    private const int Version = 1;

    private static ReadOnlySpan<byte> Magic => "ABSM"u8;

    public static byte[] Encode(SegmentKey key, SegmentManifest manifest)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Magic);
        writer.Write(Version);
        writer.Write(key.Id.ToByteArray(bigEndian: true));
        writer.Write(key.Partition);
        writer.Write(key.BaseOffset.Value);
        writer.Write(manifest.NextOffset.Value);
        writer.Write(manifest.LogStartOffset.Value);
        writer.Write(manifest.MaxTimestamp);
        writer.Write(manifest.MaxProducerId);
        writer.Write(manifest.LeaderEpoch.Value);
        writer.Write(manifest.Size);
        writer.Write(manifest.Crc);
        WriteList(writer, manifest.Chunks, chunk =>
        {
            writer.Write(chunk.Position);
            writer.Write(chunk.Size);
            writer.Write(chunk.Crc);
            writer.Write(chunk.NextOffset.Value);
            writer.Write(chunk.MaxTimestamp);
        });
        WriteList(writer, manifest.Epochs, epoch =>
        {
            writer.Write(epoch.Epoch.Value);
            writer.Write(epoch.StartOffset.Value);
        });
        WriteList(writer, manifest.Aborted, aborted =>
        {
            writer.Write(aborted.ProducerId.Value);
            writer.Write(aborted.FirstOffset.Value);
            writer.Write(aborted.LastOffset.Value);
            writer.Write(aborted.LastStableOffset.Value);
        });
        writer.Write(Crc32C.Compute(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));
        return bytes.ToArray();
    }

    /// <exception cref="CorruptObjectException">The bytes are not the manifest of this segment.</exception>
    public static SegmentManifest Decode(SegmentKey key, byte[] bytes)
    {
        var end = bytes.Length - sizeof(uint);
        if (end < Magic.Length || !bytes.AsSpan().StartsWith(Magic)
            || Crc32C.Compute(bytes.AsSpan(0, end)) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(end)))
        {
            throw new CorruptObjectException(key.Manifest, "its checksum does not match");
        }

        using var reader = new BinaryReader(new MemoryStream(bytes, Magic.Length, end - Magic.Length));
        try
        {
            if (reader.ReadInt32() is not Version and var version)
            {
                throw new ObjectStoreException($"The object {key.Manifest} has the unknown format version {version}. Upgrade this node.");
            }

            var id = key.Id.ToByteArray(bigEndian: true);
            if (!reader.ReadBytes(id.Length).AsSpan().SequenceEqual(id)
                || reader.ReadInt32() != key.Partition || reader.ReadInt64() != key.BaseOffset.Value)
            {
                throw new CorruptObjectException(key.Manifest, "it belongs to another segment");
            }

            var manifest = ReadFields(reader);
            return IsConsistent(key, manifest) ? manifest : throw new CorruptObjectException(key.Manifest, "its index is inconsistent");
        }
        catch (EndOfStreamException)
        {
            throw new CorruptObjectException(key.Manifest, "it is truncated");
        }
    }

    private static SegmentManifest ReadFields(BinaryReader reader) => new()
    {
        NextOffset = new(reader.ReadInt64()),
        LogStartOffset = new(reader.ReadInt64()),
        MaxTimestamp = reader.ReadInt64(),
        MaxProducerId = reader.ReadInt64(),
        LeaderEpoch = new(reader.ReadInt32()),
        Size = reader.ReadInt64(),
        Crc = reader.ReadUInt32(),
        Chunks = ReadList(reader, () =>
            new SegmentChunk(reader.ReadInt64(), reader.ReadInt32(), reader.ReadUInt32(), new(reader.ReadInt64()), reader.ReadInt64())),
        Epochs = ReadList(reader, () => new EpochStart(new(reader.ReadInt32()), new(reader.ReadInt64()))),
        Aborted = ReadList(reader, () =>
            new AbortedTransaction(new(reader.ReadInt64()), new(reader.ReadInt64()), new(reader.ReadInt64()), new(reader.ReadInt64()))),
    };

    private static bool IsConsistent(SegmentKey key, SegmentManifest manifest)
    {
        var (position, offset) = (0L, key.BaseOffset);
        foreach (var chunk in manifest.Chunks)
        {
            if (chunk.Position != position || chunk.Size <= 0 || chunk.NextOffset <= offset)
            {
                return false;
            }

            (position, offset) = (position + chunk.Size, chunk.NextOffset);
        }

        return position == manifest.Size && position <= int.MaxValue && offset <= manifest.NextOffset;
    }

    private static void WriteList<T>(BinaryWriter writer, IReadOnlyList<T> items, Action<T> write)
    {
        writer.Write(items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static T[] ReadList<T>(BinaryReader reader, Func<T> read)
    {
        // The count is not trusted to size an allocation.
        List<T> items = [];
        for (var left = reader.ReadUInt32(); left > 0; left--)
        {
            items.Add(read());
        }

        return [.. items];
    }
}
