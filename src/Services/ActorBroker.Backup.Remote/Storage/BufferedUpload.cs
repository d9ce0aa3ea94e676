using System.Buffers;
using ActorBroker.ObjectStorage;
using ActorBroker.Records;

namespace ActorBroker.Backup.Remote.Storage;

/// <summary>Collects a data file in memory, because an upload needs its size and checksum first.</summary>
internal sealed class BufferedUpload(BackupStore store, string key) : IBackupFile
{
    private const int BlockBytes = 1024 * 1024;

    private readonly List<byte[]> blocks = [];
    private uint crc;
    private bool isUploading;

    public long Length { get; private set; }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        crc = Crc32C.Append(crc, bytes);
        while (!bytes.IsEmpty)
        {
            if (Length % BlockBytes == 0)
            {
                blocks.Add(ArrayPool<byte>.Shared.Rent(BlockBytes));
            }

            var free = Slice(Length, bytes.Length);
            bytes[..free.Length].CopyTo(free);
            bytes = bytes[free.Length..];
            Length += free.Length;
        }
    }

    public async Task CompleteAsync(CancellationToken cancellation)
    {
        isUploading = true;
        await store.PutAsync(key, new ObjectContent(Length, crc, Read), cancellation);
        isUploading = false;
    }

    public void Dispose()
    {
        // An upload that has timed out may still be reading the blocks.
        if (!isUploading)
        {
            blocks.ForEach(static block => ArrayPool<byte>.Shared.Return(block));
            blocks.Clear();
        }
    }

    private void Read(Span<byte> buffer, long position)
    {
        for (var done = 0; done < buffer.Length;)
        {
            var part = Slice(position + done, buffer.Length - done);
            part.CopyTo(buffer[done..]);
            done += part.Length;
        }
    }

    private Span<byte> Slice(long position, int maxLength)
    {
        var start = (int)(position % BlockBytes);
        return blocks[(int)(position / BlockBytes)].AsSpan(start, Math.Min(maxLength, BlockBytes - start));
    }
}
