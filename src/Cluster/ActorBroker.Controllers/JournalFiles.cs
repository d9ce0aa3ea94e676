using System.Buffers.Binary;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>A stretch of a segment file: a batch with a valid checksum, or the bytes between two such batches.</summary>
/// <param name="Batch">Null if the bytes are not a valid batch.</param>
internal readonly record struct JournalExtent(string Path, int Position, ReadOnlyMemory<byte> Bytes, JournalBatch? Batch);

/// <summary>Reads the files of a journal that is not open, without trusting its indexes or stopping at damage.</summary>
internal sealed class JournalFiles(IFileSystem files, string directory)
{
    private const int OffsetIndexEntryBytes = 8;

    private readonly List<string> names = files.DirectoryExists(directory) ? [.. files.List(directory).Select(entry => entry.Name)] : [];

    public string Directory => directory;

    /// <summary>Gets the snapshots, newest first.</summary>
    public IEnumerable<JournalPosition> Snapshots =>
        names.Select(MetadataSnapshot.TryParseName).OfType<JournalPosition>().OrderByDescending(position => position.Offset);

    public string PathOf(JournalPosition snapshot) => Path.Combine(directory, MetadataSnapshot.FileName(snapshot));

    /// <summary>Returns the base offsets of the segments that may hold records from <paramref name="start"/> on, ascending.</summary>
    public List<Offset> SegmentsFrom(Offset start)
    {
        var all = new List<Offset>();
        foreach (var name in names)
        {
            if (LogFileNames.TryParseSegment(name, LogFileNames.LogSuffix, out var baseOffset))
            {
                all.Add(baseOffset);
            }
        }

        all.Sort();
        return all[Math.Max(0, all.FindLastIndex(baseOffset => baseOffset <= start))..];
    }

    public string PathOf(Offset segment, string suffix = LogFileNames.LogSuffix) =>
        Path.Combine(directory, LogFileNames.Segment(segment, suffix));

    public List<JournalExtent> ReadSegment(Offset segment) => ReadFile(PathOf(segment));

    /// <summary>Splits a segment or a snapshot into its valid batches and the damage between them.</summary>
    public List<JournalExtent> ReadFile(string path)
    {
        var bytes = AtomicFile.TryRead(files, path) ?? [];
        var extents = new List<JournalExtent>();
        var end = 0;
        for (var at = 0; at < bytes.Length;)
        {
            if (!RecordBatchView.TryRead(bytes.AsSpan(at), out var view, out _) || view.HasProducerId || !view.IsCrcValid)
            {
                at++;
                continue;
            }

            if (at > end)
            {
                extents.Add(new JournalExtent(path, end, bytes.AsMemory(end..at), null));
            }

            extents.Add(new JournalExtent(path, at, bytes.AsMemory(at, view.SizeInBytes), JournalRecords.Describe(view)));
            end = at += view.SizeInBytes;
        }

        if (end < bytes.Length)
        {
            extents.Add(new JournalExtent(path, end, bytes.AsMemory(end), null));
        }

        return extents;
    }

    /// <summary>Deletes the indexes of a segment if they do not match its batches. Opening the log rebuilds them.</summary>
    public void DropWrongIndexes(Offset segment, List<JournalExtent> extents)
    {
        var index = AtomicFile.TryRead(files, PathOf(segment, LogFileNames.OffsetIndexSuffix)) ?? [];
        var next = 0;
        for (var at = 0; at + OffsetIndexEntryBytes <= index.Length; at += OffsetIndexEntryBytes)
        {
            var offset = segment + BinaryPrimitives.ReadInt32BigEndian(index.AsSpan(at));
            var position = BinaryPrimitives.ReadInt32BigEndian(index.AsSpan(at + sizeof(int)));
            next = extents.FindIndex(next, extent => extent.Position == position) + 1;
            if (next == 0 || extents[next - 1].Batch is not { } batch || offset < batch.BaseOffset || offset >= batch.NextOffset)
            {
                files.DeleteFile(PathOf(segment, LogFileNames.OffsetIndexSuffix));
                files.DeleteFile(PathOf(segment, LogFileNames.TimeIndexSuffix));
                return;
            }
        }
    }

    /// <summary>Deletes a damaged partition.metadata. The journal's topic id is a constant, and opening the log writes it again.</summary>
    public void DropWrongTopicId()
    {
        var path = Path.Combine(directory, LogFileNames.PartitionMetadata);
        try
        {
            if (PartitionMetadataFile.Read(files, path) is var id && (id == TopicId.ClusterMetadata || id == TopicId.Zero))
            {
                return;
            }
        }
        catch (CorruptFileException)
        {
            // It is deleted below.
        }

        files.DeleteFile(path);
    }
}
