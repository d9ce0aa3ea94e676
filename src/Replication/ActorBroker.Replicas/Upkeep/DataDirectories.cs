using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>The node's data directories, as requests see them.</summary>
/// <param name="configured">Their absolute paths; one that could not be opened is among them.</param>
/// <param name="mover">The <see cref="MoverActor"/>.</param>
public sealed class DataDirectories(IReadOnlyList<string> configured, LogManager logs, IActorRef mover)
{
    /// <summary>The mover answers at once, unless it is being restarted.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public IReadOnlyList<string> Paths => configured;

    /// <summary>Gets the free space of the fullest online directory at its last check; null if none is online.</summary>
    internal long? MinAvailableBytes =>
        logs.Directories.Where(static one => !one.State.IsOffline).Min(static one => (long?)one.State.Space.AvailableBytes);

    internal bool IsAnyFull => logs.Directories.Any(static one => one.State is { IsOffline: false, IsFull: true });

    /// <summary>Whether the directory failed, at start or since.</summary>
    public bool IsOffline(string path) => !logs.Directories.Any(directory => directory.Path == path && !directory.State.IsOffline);

    /// <summary>Whether the directory gets no new replicas.</summary>
    public bool IsCordoned(string path) => logs.Directories.Any(directory => directory.Path == path && directory.State.IsCordoned);

    /// <summary>Returns the size and the free space of the file system that holds an online directory.</summary>
    /// <exception cref="IOException">The file system cannot be queried.</exception>
    public (long TotalBytes, long UsableBytes) GetSpace(string path)
    {
        var files = logs.Directories.First(directory => directory.Path == path).State.FileSystem;
        return (files.TotalBytes(path), files.AvailableBytes(path));
    }

    /// <summary>Asks for a replica to be moved into a directory; the answer does not wait for the move's end.</summary>
    /// <returns>None, unknown or cordoned log directory, offline for the directory or the replica, or no replica: its log is then created in that directory when it comes.</returns>
    public async Task<ReplicaError> MoveAsync(string topic, int index, string path)
    {
        if (!configured.Contains(path))
        {
            return ReplicaError.UnknownLogDirectory;
        }

        if (IsOffline(path))
        {
            return ReplicaError.Offline;
        }

        if (IsCordoned(path))
        {
            return ReplicaError.CordonedLogDirectory;
        }

        var accepted = await mover.Ask<MoverActor.MoveAccepted>(new MoverActor.Move(topic, index, path), Patience).ConfigureAwait(false);
        return accepted.Error;
    }
}
