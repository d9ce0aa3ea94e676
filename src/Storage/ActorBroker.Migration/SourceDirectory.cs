using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration;

/// <summary>A log directory of a node that is stopped. It is locked, so that the node stays stopped, and only read.</summary>
internal sealed class SourceDirectory : IDisposable
{
    private readonly IFileSystem files;
    private readonly FileStream? gate;

    private SourceDirectory(IFileSystem files, string path, FileStream? gate, MetaProperties owner)
    {
        (this.files, Path, this.gate, Owner) = (files, path, gate, owner);
        IsClosed = files.FileExists(Combine(LogFileNames.CleanShutdown));
        foreach (var name in files.List(path).Where(static entry => entry.IsDirectory).Select(static entry => entry.Name).Order(StringComparer.Ordinal))
        {
            if (LogFileNames.TryParseDirectory(name, out var partition))
            {
                Partitions.Add(partition);
            }
            else if (name.EndsWith(LogFileNames.StrayDirectorySuffix, StringComparison.Ordinal) || name.EndsWith(LogFileNames.FutureDirectorySuffix, StringComparison.Ordinal))
            {
                SetAside.Add(name);
            }
        }

        Partitions.Remove(new TopicPartition(TopicName.ClusterMetadata, 0));
    }

    public string Path { get; }

    /// <summary>Whose it is.</summary>
    public MetaProperties Owner { get; }

    /// <summary>Whether the node closed it in order when it stopped.</summary>
    public bool IsClosed { get; }

    /// <summary>The partitions that have a directory here.</summary>
    public HashSet<TopicPartition> Partitions { get; } = [];

    /// <summary>Directories that belong to no partition as they are: copies that are not finished, and what the node set aside.</summary>
    public List<string> SetAside { get; } = [];

    /// <exception cref="MigrationException">It is in use, or no node's log directory.</exception>
    public static SourceDirectory Open(IFileSystem files, string path)
    {
        if (!files.DirectoryExists(path))
        {
            throw new MigrationException($"there is no directory {path}");
        }

        var gate = Lock(System.IO.Path.Combine(path, LogFileNames.Lock));
        try
        {
            var owner = MetaProperties.TryRead(files, path)
                ?? throw new MigrationException(
                    $"{path} has no {LogFileNames.MetaProperties}: it is not a broker log directory (log.dirs)");
            if (files.List(path).Any(static entry => entry.Name.StartsWith(LogFileNames.CommitLog, StringComparison.Ordinal)))
            {
                throw new MigrationException(
                    $"{path} has a commit log with records that may be missing from its partition logs: start its node again and stop "
                    + "it (SIGTERM)");
            }

            return new SourceDirectory(files, path, gate, owner);
        }
        catch (Exception e)
        {
            gate?.Dispose();
            throw e is CorruptFileException ? new MigrationException(e.Message, e) : e;
        }
    }

    public string Combine(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>The offsets of a checkpoint file; none when there is no such file.</summary>
    /// <exception cref="MigrationException">It is damaged.</exception>
    public Dictionary<TopicPartition, Offset> Checkpoint(string name)
    {
        var checkpoint = CheckedCheckpoint.Read(files, Combine(name));
        return checkpoint is { Problem: { } problem, HasCopy: false } ? throw new MigrationException(problem) : checkpoint.Offsets;
    }

    public void Dispose() => gate?.Dispose();

    /// <summary>Takes the lock that a running node has, without a right to write. Null where no node ever ran.</summary>
    private static FileStream? Lock(string path)
    {
        FileStream? stream = null;
        try
        {
            stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read);
            if (!OperatingSystem.IsMacOS())
            {
                // A JVM uses the other kind of lock.
                stream.Lock(0, 0);
            }

            return stream;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (IOException e)
        {
            stream?.Dispose();
            throw new MigrationException($"{System.IO.Path.GetDirectoryName(path)} is in use: stop its node first ({LogFileNames.Lock} is held)", e);
        }
    }
}
