using ActorBroker.Storage.Files;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Makes a replica's log start offset durable without waiting for the periodic checkpoint.</summary>
internal static class LogStartCheckpoint
{
    /// <summary>Returns false if the disk is full. The periodic checkpoint then retries.</summary>
    /// <exception cref="IOException">The directory has failed.</exception>
    public static bool TryWrite(ReplicaContext replica)
    {
        var state = replica.Log.Directory;
        var directory = replica.Logs.Directories.First(directory => directory.State == state);
        try
        {
            state.Guard(() => directory.WriteCurrentLogStartOffsets(() => replica.Logs.Logs.Where(log => log.Directory == state).ToList()));
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }
}
