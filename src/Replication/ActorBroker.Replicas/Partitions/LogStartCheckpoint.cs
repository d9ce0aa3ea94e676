using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Makes a replica's log start offset durable without waiting for the periodic checkpoint.</summary>
internal static class LogStartCheckpoint
{
    /// <summary>Stores the offset if an append began below it, because the name of the first segment then no longer implies it.</summary>
    /// <returns>False if the replica has failed.</returns>
    public static bool TryKeepAfterAppend(ReplicaContext replica, Offset firstAppended)
    {
        try
        {
            if (firstAppended < replica.Log.View.LogStartOffset)
            {
                _ = TryWrite(replica);
            }

            return true;
        }
        catch (IOException e)
        {
            replica.Fail(e);
            return false;
        }
    }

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
