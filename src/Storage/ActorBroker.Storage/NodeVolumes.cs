using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage;

/// <summary>Compares a node's configured data directories with those that it has used, so that a missing volume is not formatted.</summary>
internal sealed class NodeVolumes(IFileSystem files, IEnumerable<string> configured)
{
    private readonly string[] paths = [.. configured.Select(Path.GetFullPath)];

    /// <summary>Gets how an operator recovers a missing directory, or accepts its loss.</summary>
    public string Advice => $"Mount the volume, and list it in storage.data-dirs. Or run {AcceptCommand} if its data is lost";

    public string AcceptCommand =>
        $"actorbroker storage accept-loss {string.Join(' ', paths.Select(static path => $"--data-dir {TopicOwner.Quote(path)}"))}";

    /// <summary>Returns whether an operator has given up a directory since the node last ran.</summary>
    public bool HasGivenUpAny() => DirectoryRoster.Read(files, paths).Directories.Any(static one => one.IsGivenUp);

    /// <summary>Returns the remembered directories that are at none of the configured paths. It changes nothing.</summary>
    public List<RememberedDirectory> FindMissing()
    {
        var remembered = DirectoryRoster.Read(files, paths).Directories.Where(static one => !one.IsGivenUp).ToList();
        var ids = remembered is [] ? [] : Array.ConvertAll(paths, TryReadId);

        // A directory that cannot be read stays offline, and one that has only lost its meta.properties gets a new id.
        return [.. remembered.Where(one => !ids.Contains(one.Id) && (Array.IndexOf(paths, one.Path) is >= 0 and var index
            ? ids[index] is { } id && !(id == TopicId.Zero && DirectoryRoster.ExistsIn(files, one.Path))
            : !IsRetired(one)))];
    }

    /// <exception cref="LogDirectoryException">A directory is missing.</exception>
    public void ThrowIfAnyMissing()
    {
        if (FindMissing() is [var missing, ..])
        {
            throw new LogDirectoryException(missing.Path, $"the volume that this node used there is missing (id {missing.Id}). {Advice}");
        }
    }

    /// <summary>Forgets directories of a stopped node, so that it starts without them.</summary>
    public void Forget(IReadOnlyCollection<RememberedDirectory> lost)
    {
        var before = DirectoryRoster.Read(files, paths);
        var after = new DirectoryRoster(
            before.Generation + 1, [.. before.Directories.Select(one => lost.Contains(one) ? one with { Id = TopicId.Zero } : one)]);
        foreach (var path in paths.Where(path => DirectoryRoster.ExistsIn(files, path)))
        {
            after.Write(files, path);
        }
    }

    /// <summary>Stores the roster in the open directories. A node that has only ever had one directory needs none.</summary>
    public void Remember(IReadOnlyList<LogDirectory> open, Func<LogDirectory, bool> mayHoldLogs)
    {
        var before = DirectoryRoster.Read(files, paths);
        if (paths.Length == 1 && before.Generation == 0)
        {
            return;
        }

        var offline = before.Directories.Where(one => paths.Contains(one.Path) && open.All(directory => directory.Path != one.Path));
        var used = open.Where(mayHoldLogs).Select(static directory => new RememberedDirectory(directory.State.Id, directory.Path));
        var after = new DirectoryRoster(before.Generation + 1, [.. used, .. offline]);
        foreach (var directory in open)
        {
            directory.Use(one => after.Write(one.State.FileSystem, one.Path));
        }
    }

    /// <summary>Returns whether a directory has a partition's log, or cannot be read.</summary>
    public bool MayHoldLogs(string path)
    {
        try
        {
            return files.List(path).Any(static entry => entry.IsDirectory && LogFileNames.TryParseDirectory(entry.Name, out _));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    private bool IsRetired(RememberedDirectory directory) => TryReadId(directory.Path) == directory.Id && !MayHoldLogs(directory.Path);

    /// <summary>Returns zero for a directory that is not formatted, and null for one that cannot be read.</summary>
    private TopicId? TryReadId(string path)
    {
        try
        {
            return MetaProperties.TryRead(files, path)?.DirectoryId ?? TopicId.Zero;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CorruptFileException)
        {
            return null;
        }
    }
}
