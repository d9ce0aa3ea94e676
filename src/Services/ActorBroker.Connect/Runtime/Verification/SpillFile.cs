using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Connect.Runtime;

/// <summary>Where temporary files go, and how much of that disk they must leave free.</summary>
internal sealed record SpillSpace(string Directory, long MinFreeBytes);

/// <summary>Groups entries into buckets, in the order of their arrival. Its file does not outlive the process.</summary>
internal sealed class SpillFile(SpillSpace space) : IDisposable
{
    public const int Buckets = 256;

    private const int BlockBytes = 8 << 10;
    private const int SpaceCheckBytes = 16 << 20;

    private readonly (ArrayBufferWriter<byte> Tail, List<(long Offset, int Length)> Blocks)[] buckets =
        [.. Enumerable.Range(0, Buckets).Select(static _ => (new ArrayBufferWriter<byte>(), new List<(long, int)>()))];

    private SafeFileHandle? file;
    private long length;
    private long checkedLength;

    public long SizeOf(int bucket) => buckets[bucket].Blocks.Sum(static block => (long)block.Length);

    /// <exception cref="IOException">The disk is nearly full.</exception>
    public void Add(int bucket, ReadOnlySpan<byte> entry)
    {
        var (tail, blocks) = buckets[bucket];
        if (tail.WrittenCount + sizeof(int) + entry.Length > BlockBytes)
        {
            blocks.Add((length, tail.WrittenCount));
            Write(tail.WrittenSpan);
            tail.ResetWrittenCount();
        }

        BinaryPrimitives.WriteInt32LittleEndian(tail.GetSpan(sizeof(int)), entry.Length);
        tail.Advance(sizeof(int));
        tail.Write(entry);
    }

    public IEnumerable<ReadOnlyMemory<byte>> Read(int bucket)
    {
        foreach (var block in buckets[bucket].Blocks.Select(ReadBlock).Append(buckets[bucket].Tail.WrittenMemory))
        {
            for (var rest = block; !rest.IsEmpty;)
            {
                var end = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(rest.Span);
                yield return rest[sizeof(int)..end];
                rest = rest[end..];
            }
        }
    }

    public void Dispose() => file?.Dispose();

    private ReadOnlyMemory<byte> ReadBlock((long Offset, int Length) block)
    {
        var bytes = new byte[block.Length];
        return RandomAccess.Read(file!, bytes, block.Offset) == bytes.Length ? bytes : throw new EndOfStreamException();
    }

    private void Write(ReadOnlySpan<byte> block)
    {
        if (length >= checkedLength)
        {
            checkedLength = new DriveInfo(space.Directory).AvailableFreeSpace > space.MinFreeBytes + SpaceCheckBytes
                ? length + SpaceCheckBytes
                : throw new IOException("The node's disk has too little space for the comparison. Free some, or use another node.");
        }

        if (file is null)
        {
            var path = Path.Combine(space.Directory, $"verify-{Guid.NewGuid():N}.tmp");
            file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
            File.Delete(path);
        }

        RandomAccess.Write(file, block, length);
        length += block.Length;
    }
}
