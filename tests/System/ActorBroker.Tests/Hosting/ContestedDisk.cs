using System.Collections.Concurrent;
using ActorBroker.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Tests.Hosting;

/// <summary>Real files on a disk whose free space a test controls. Files own whole blocks, as on ext4 and tmpfs.</summary>
internal sealed class ContestedDisk : RealDisk, IFileSystem
{
    private const long Plenty = 1L << 40;
    private const int BlockBytes = 4096;

    private readonly ConcurrentDictionary<string, long> preallocated = new();
    private readonly Lock gate = new();
    private long freeBytes = Plenty;
    private bool losesFreedSpace;

    public bool NeedsReserve { get; init; } = true;

    public bool CanPreallocate { get; init; } = true;

    /// <summary>Takes all free space, as another program would.</summary>
    /// <param name="keepsTaking">Whether that program also takes every byte that is freed later.</param>
    public void Fill(bool keepsTaking) => Set(0, keepsTaking);

    public void Clear() => Set(Plenty, keepsTaking: false);

    public override long AvailableBytes(string path) => Volatile.Read(ref freeBytes);

    public override IFile Open(string path, FileOpenMode mode) => new ContestedFile(this, path, base.Open(path, mode));

    private static long WholeBlocks(long bytes) => (bytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    private void Set(long bytes, bool keepsTaking)
    {
        lock (gate)
        {
            (freeBytes, losesFreedSpace) = (bytes, keepsTaking);
        }
    }

    private void Take(string path, long bytes)
    {
        lock (gate)
        {
            if (bytes > freeBytes)
            {
                throw new DiskFullException(path);
            }

            freeBytes -= losesFreedSpace ? 0 : bytes;
        }
    }

    private sealed class ContestedFile(ContestedDisk disk, string path, IFile file) : IFile
    {
        public long Length => file.Length;

        public SafeFileHandle? Handle => file.Handle;

        private long OwnedBytes => WholeBlocks(Math.Max(Length, disk.preallocated.GetValueOrDefault(path)));

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            GrowTo(position + bytes.Length);
            file.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            GrowTo(position + buffers.Sum(static buffer => buffer.Length));
            file.Write(buffers, position);
        }

        public bool TryAllocate(long position, long length)
        {
            if (disk.CanPreallocate)
            {
                GrowTo(position + length);
                disk.preallocated[path] = Math.Max(OwnedBytes, position + length);
            }

            return disk.CanPreallocate;
        }

        public void SetLength(long length)
        {
            disk.Take(path, WholeBlocks(length) - OwnedBytes);
            disk.preallocated.TryRemove(path, out _);
            file.SetLength(length);
        }

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();

        private void GrowTo(long end) => disk.Take(path, Math.Max(0, WholeBlocks(end) - OwnedBytes));
    }
}
