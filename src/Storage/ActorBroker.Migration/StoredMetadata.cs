using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration;

/// <summary>The metadata of a cluster as a stopped node has it on its disk.</summary>
/// <param name="End">Behind the last record, with the epoch of who wrote it.</param>
internal sealed record StoredMetadata(ClusterImage Image, JournalPosition End)
{
    /// <summary>The directory of the journal: the same for Kafka and for us.</summary>
    public static string JournalName { get; } = LogFileNames.Directory(new TopicPartition(TopicName.ClusterMetadata, 0));

    /// <summary>Reads the journal of a log directory, or what a node without one keeps of the metadata; null when there is neither. Changes nothing.</summary>
    /// <exception cref="MigrationException">It is damaged, or this version cannot read it.</exception>
    public static StoredMetadata? TryRead(IFileSystem files, string logDirectory)
    {
        var directory = new[] { JournalName, MetadataSnapshot.ImageDirectory }.Select(name => Path.Combine(logDirectory, name)).FirstOrDefault(files.DirectoryExists);
        if (directory is null)
        {
            return null;
        }

        var (replay, names) = (new MetadataReplay(), files.List(directory).Select(static entry => entry.Name).ToList());

        // A snapshot at offset 0 holds what kafka-storage proposed (KIP-1170). The log has what the cluster adopted.
        var snapshots = names.Select(MetadataSnapshot.TryParseName).OfType<JournalPosition>()
            .Where(static position => position.Offset > Offset.Zero);
        foreach (var position in snapshots.OrderByDescending(static position => position.Offset).Take(1))
        {
            Read(MetadataSnapshot.FileName(position), bytes => replay.ReadSnapshot(bytes, position));
        }

        var segments = names.Select(static name => LogFileNames.TryParseSegment(name, LogFileNames.LogSuffix, out var start) ? start : (Offset?)null).OfType<Offset>().Order().ToList();
        foreach (var (start, next) in segments.Zip(segments.Skip(1).Append(new Offset(long.MaxValue))))
        {
            if (next > replay.End.Offset)
            {
                Read(LogFileNames.Segment(start, LogFileNames.LogSuffix), replay.ReadSegment);
            }
        }

        replay.ThrowIfLevelsAreUnsupported(logDirectory);
        return replay.End == JournalPosition.Beginning
            ? throw new MigrationException($"{directory} is empty: it contains no cluster metadata")
            : new StoredMetadata(replay.Image with { Version = replay.End.Offset.Value }, replay.End);

        void Read(string name, Action<ReadOnlyMemory<byte>> read)
        {
            var path = Path.Combine(directory, name);
            try
            {
                using var file = files.Open(path, FileOpenMode.Reading);
                var bytes = new byte[checked((int)file.Length)];
                read(bytes.AsMemory(0, file.Read(bytes, 0)));
            }
            catch (InvalidDataException e)
            {
                replay.ThrowIfLevelsAreUnsupported(logDirectory);
                throw new MigrationException($"the metadata in {path} cannot be used: {e.Message}", e);
            }
        }
    }

    /// <summary>Stores it as a snapshot, from which a node of ours goes on as well as one of Kafka's. Whoever leads next names the voters.</summary>
    public void Write(IFileSystem files, string logDirectory, long nowMs)
    {
        var directory = Path.Combine(logDirectory, JournalName);
        files.CreateDirectory(directory);
        MetadataSnapshot.Store(files, directory, End, MetadataSnapshot.Encode(Image, End, voters: null, nowMs));
    }
}
