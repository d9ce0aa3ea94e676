using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// One of the two files of a <see cref="CommitLog"/>. It is filled with zeros ahead of its blocks and then used again and again: a sync of bytes that
/// are written over has nothing to tell the file system, and takes less than half the time of one that makes a file longer. One thread at a time.
/// </summary>
/// <param name="index">0 or 1.</param>
internal sealed class CommitFile(DirectoryState state, int index, int maxBytes) : IDisposable
{
    private const int GrowthBytes = 1024 * 1024;

    private static readonly byte[] Zeros = new byte[64 * 1024];

    private readonly string path = PathOf(state, index);
    private IFile? file;
    private CommitGeneration generation;
    private int position;
    private int length;
    private int notedLength;

    /// <summary>The newest segment of each log that has entries here; those before it are synced.</summary>
    public Dictionary<PartitionDirectory, LogFile> Segments { get; } = [];

    public bool IsEmpty => position == 0;

    public static string PathOf(DirectoryState state, int index) => Path.Combine(state.Path, $"{LogFileNames.CommitLog}{index}");

    /// <summary>Makes sure that nothing of a file is replayed any more.</summary>
    public static void Invalidate(DirectoryState state, int index, IFile file, long generation)
    {
        try
        {
            file.Write(CommitFileScan.RetirementMark(generation), 0);
        }
        catch (DiskFullException)
        {
            // A copy-on-write file system needs space to overwrite a block.
            CommitGuard.ForgetLength(state, index);
            file.SetLength(0);
        }

        file.Sync();
    }

    /// <summary>Begins another use of the file, which is new or <see cref="Retire">retired</see>.</summary>
    public void Begin(long number)
    {
        generation = new CommitGeneration(number, Random.Shared.NextInt64());
        Segments.Clear();
    }

    /// <summary>Whether a block of that size can be written now. False also when the disk is full.</summary>
    public bool TryMakeRoom(int size)
    {
        var needed = (long)position + size;
        if (needed <= length || needed > maxBytes || state.IsFull)
        {
            return needed <= length;
        }

        try
        {
            Grow((int)Math.Min(maxBytes, needed + GrowthBytes));
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    /// <summary>Returns true when the block survives a power failure, and false if a copy-on-write file system is full.</summary>
    public bool TryWrite(CommitBlock block)
    {
        try
        {
            file!.Write(block.Seal(generation), position);
        }
        catch (DiskFullException)
        {
            return false;
        }

        file.Sync();
        position += block.Size;
        if (notedLength != length)
        {
            CommitGuard.NoteLength(state, index, file.Length);
            notedLength = length;
        }

        return true;
    }

    /// <summary>Syncs the segments that have entries here; then these are not needed any more.</summary>
    public void Retire()
    {
        if (!IsEmpty)
        {
            SegmentSync.All(state, Segments.Values);
            Invalidate(state, index, file!, generation.Number);
            position = 0;
        }
    }

    /// <summary>Removes the file, which is retired.</summary>
    public void Delete()
    {
        Dispose();
        CommitGuard.ForgetLength(state, index);
        state.FileSystem.DeleteFile(path);
    }

    public void Dispose()
    {
        file?.Dispose();
        (file, length, notedLength) = (null, 0, 0);
    }

    private void Grow(int to)
    {
        if (file is null)
        {
            CommitGuard.Create(state);
            file = state.FileSystem.Open(path, FileOpenMode.CreateEmpty);
            state.FileSystem.SyncDirectory(state.Path);
        }

        for (; length < to; length += Math.Min(Zeros.Length, to - length))
        {
            file.Write(Zeros.AsSpan(0, Math.Min(Zeros.Length, to - length)), length);
        }
    }
}
