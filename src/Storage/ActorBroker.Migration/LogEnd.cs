using System.Buffers.Binary;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration;

/// <summary>Finds where a closed log ends, by its last segment, and whether that is where it was closed.</summary>
internal static class LogEnd
{
    private const int IndexEntrySize = 8;

    /// <summary>The bytes at the start of a batch that tell its size and the offset after it.</summary>
    private const int HeadSize = RecordBatch.LastOffsetDeltaAt + sizeof(int);

    /// <summary>The offset of the next record.</summary>
    /// <param name="segment">The path of the last segment's log file.</param>
    /// <exception cref="MigrationException">The file ends in the middle of a batch, or holds something else.</exception>
    public static Offset Find(IFileSystem files, string segment, Offset baseOffset)
    {
        using var log = files.Open(segment, FileOpenMode.Reading);
        var (position, end, length) = (LastIndexed(files, Path.ChangeExtension(segment, LogFileNames.OffsetIndexSuffix), log.Length), baseOffset, log.Length);
        Span<byte> head = stackalloc byte[HeadSize];
        while (position < length)
        {
            var count = log.Read(head, position);
            var size = count < HeadSize ? 0 : BinaryPrimitives.ReadInt32BigEndian(head[RecordBatch.BatchLengthAt..]) + (long)RecordBatch.LogOverhead;
            if (size < HeadSize || position + size > length || head[RecordBatch.MagicAt] > RecordBatch.CurrentMagic)
            {
                throw new MigrationException($"{segment} is damaged at byte {position} of {length}: no complete batch was found");
            }

            var last = head[RecordBatch.MagicAt] == RecordBatch.CurrentMagic ? BinaryPrimitives.ReadInt32BigEndian(head[RecordBatch.LastOffsetDeltaAt..]) : 0;
            end = new Offset(BinaryPrimitives.ReadInt64BigEndian(head) + last + 1);
            position += size;
        }

        return end;
    }

    /// <summary>Where the last batch begins that the offset index knows; 0 without one.</summary>
    private static long LastIndexed(IFileSystem files, string index, long length)
    {
        if (!files.FileExists(index))
        {
            return 0;
        }

        using var file = files.Open(index, FileOpenMode.Reading);
        Span<byte> entry = stackalloc byte[IndexEntrySize];
        var at = (file.Length / IndexEntrySize * IndexEntrySize) - IndexEntrySize;
        return at >= 0 && file.Read(entry, at) == IndexEntrySize && BinaryPrimitives.ReadInt32BigEndian(entry[4..]) is var position && position > 0 && position < length ? position : 0;
    }
}
