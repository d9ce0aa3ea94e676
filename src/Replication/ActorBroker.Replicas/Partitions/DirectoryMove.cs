using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Moves a replica into another data directory: the mover copies, the replica begins and ends.</summary>
internal static class DirectoryMove
{
    private const int StepBytes = 1 << 20;

    public static MoveBegun Begin(ReplicaContext replica, string directoryPath)
    {
        try
        {
            var move = replica.Logs.BeginMove(replica.Log, directoryPath);
            replica.Partition.Publish(replica.Partition.Standing with { Move = move });
            return new MoveBegun(move, null);
        }
        catch (Exception e) when (e is IOException or LogDirectoryException or CorruptFileException)
        {
            // The other directory's matter: this replica stays where it is.
            return new MoveBegun(null, e.Message);
        }
    }

    /// <summary>Copies what is left and puts the copy into the log's place.</summary>
    public static MoveEnded Complete(ReplicaContext replica, ReplicaMove move)
    {
        try
        {
            while (move.Copy(StepBytes, replica.Settings.WallClockMs()) > 0)
            {
            }
        }
        catch (IOException e)
        {
            return new MoveEnded(false, e.Message);
        }

        var partition = replica.Partition;
        var from = replica.Log;
        try
        {
            replica.Log = replica.Logs.CompleteMove(move, replica.Settings.WallClockMs());
            if (partition.IsLeader)
            {
                replica.AssignEpoch();
            }
        }
        catch (IOException e)
        {
            // The other directory's matter again: the log is where it was, unless it was the one to fail.
            if (replica.Log != from || from.Directory.IsOffline)
            {
                replica.Fail(new IOException($"the move to {move.Target.Directory.Path} could not be completed: {e.Message}", e));
            }

            return new MoveEnded(false, e.Message);
        }

        partition.Publish(partition.Standing with { Move = null, Log = replica.Log });
        ReplicaTrace.Moved(replica.Logger, partition.Id, from.Directory.Path, replica.Log.Directory.Path);
        return new MoveEnded(true, null);
    }
}
