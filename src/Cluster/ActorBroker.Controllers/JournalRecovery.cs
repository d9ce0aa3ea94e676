using ActorBroker.InternalTopics;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>Replaces the journal of a stopped node with a snapshot of what can be salvaged. It locks the node's log directories.</summary>
internal sealed class JournalRecovery : IDisposable
{
    /// <summary>Image versions and broker epochs are offsets, so the new journal starts beyond any that was lost.</summary>
    private const long OffsetMargin = 1_000_000;

    private static readonly string JournalName = LogFileNames.Directory(MetadataJournal.Partition);

    private readonly IFileSystem files;
    private readonly List<IDisposable> locks = [];
    private readonly string home;
    private readonly JournalFiles source;
    private readonly JournalReplica self;
    private readonly JournalCheckpoint checkpoint;

    /// <exception cref="IOException">A directory is in use, is not a controller's, or cannot be read.</exception>
    /// <exception cref="CorruptFileException">A meta.properties is damaged.</exception>
    /// <exception cref="InvalidDataException">A later release has written the journal.</exception>
    /// <param name="mayBeMissing">Whether to continue if the directory with the journal is lost.</param>
    public JournalRecovery(
        IFileSystem files, IReadOnlyList<string> logDirectories, bool mayBeMissing = false, Dictionary<string, int>? partitionCounts = null)
    {
        this.files = files;
        try
        {
            var owners = logDirectories.ToDictionary(directory => directory, Lock);
            home = logDirectories.FirstOrDefault(directory => files.DirectoryExists(Path.Combine(directory, JournalName)))
                ?? logDirectories.FirstOrDefault(directory => files.FileExists(Path.Combine(directory, JournalCheckpointFile.Name)))
                ?? (mayBeMissing ? logDirectories[0] : null)
                ?? throw new IOException($"{string.Join(", ", logDirectories)} has no {JournalName}. Specify a controller's directories");
            var owner = owners[home];
            checkpoint = new JournalCheckpointFile(files, home, owner.DirectoryId.Value).Read()
                ?? new(owner.DirectoryId.Value, default, default);
            self = new JournalReplica(owner.NodeId, checkpoint.ReplicaId);
            source = FindSource();
            Salvage = new MetadataSalvage(files, owner.NodeId) { PartitionCounts = partitionCounts };
            Salvage.ReadJournal(source);
            Salvage.AddLocalPartitions(logDirectories);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public MetadataSalvage Salvage { get; }

    /// <summary>Gets the directory whose records were salvaged.</summary>
    public string Source => source.Directory;

    /// <summary>Gets the number of synced records that are missing from the end of the journal.</summary>
    public long MissingAtEnd => Math.Max(0, checkpoint.Synced.Offset - Salvage.End);

    /// <summary>Writes the new journal. It names no voters, so the configured ones form the quorum again.</summary>
    /// <returns>Where the old journal is kept; null if there was none.</returns>
    public string? Write(long nowMs)
    {
        var promised = ControllerEpoch.Max(checkpoint.Promised, QuorumStateFile.TryRead(files, source.Directory) ?? default);
        var epoch = new ControllerEpoch(promised.Value + MetadataSalvage.EpochMargin);
        var position = new JournalPosition(Offset.Max(Salvage.End + MissingAtEnd, CheckpointedStart()) + OffsetMargin, epoch);
        var snapshot = MetadataSnapshot.Encode(Salvage.WithMargins(), position, voters: null, nowMs);
        var directory = Path.Combine(home, JournalName);
        var kept = files.DirectoryExists(directory) ? JournalRepair.SetAside(files, home) : null;
        files.CreateDirectory(directory);
        QuorumStateFile.Write(files, directory, epoch, self.Node, self);
        MetadataSnapshot.Store(files, directory, position, snapshot);
        files.SyncDirectory(home);
        return kept;
    }

    public void Dispose() => locks.ForEach(held => held.Dispose());

    private MetaProperties Lock(string directory)
    {
        var owner = (files.DirectoryExists(directory) ? MetaProperties.TryRead(files, directory) : null)
            ?? throw new IOException($"{directory} is not a data directory: it has no {LogFileNames.MetaProperties}");
        locks.Add(files.TryLock(Path.Combine(directory, LogFileNames.Lock))
            ?? throw new IOException($"{directory} is in use. Stop the node first"));
        return owner;
    }

    /// <summary>A journal without records has replaced one that was set aside, which is then the source.</summary>
    private JournalFiles FindSource()
    {
        var candidates = files.List(home)
            .Where(entry => entry.IsDirectory && entry.Name.StartsWith(JournalName + ".", StringComparison.Ordinal)
                && entry.Name.EndsWith(LogFileNames.StrayDirectorySuffix, StringComparison.Ordinal))
            .OrderByDescending(entry => entry.LastWriteMs).Select(entry => entry.Name).Prepend(JournalName)
            .Select(name => new JournalFiles(files, Path.Combine(home, name))).ToList();
        return candidates.Find(journal => journal.Snapshots.Any()
            || journal.SegmentsFrom(Offset.Zero).Exists(segment => journal.ReadSegment(segment).Count > 0)) ?? candidates[0];
    }

    private Offset CheckpointedStart()
    {
        try
        {
            return OffsetCheckpointFile.Read(files, Path.Combine(home, LogFileNames.LogStartOffsetCheckpoint))
                .GetValueOrDefault(MetadataJournal.Partition);
        }
        catch (CorruptFileException)
        {
            return Offset.Zero;
        }
    }
}
