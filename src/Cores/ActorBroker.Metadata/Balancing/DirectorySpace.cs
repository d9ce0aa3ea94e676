namespace ActorBroker.Metadata.Balancing;

/// <summary>The volume of an online log directory.</summary>
internal sealed record DirectorySpace(long TotalBytes, long UsableBytes, bool IsCordoned)
{
    /// <summary>Returns a broker with the capacity of its directories.</summary>
    /// <param name="replicaBytes">The size of its replicas of the partitions that the planner is given.</param>
    public static BrokerLoad Apply(BrokerLoad broker, IEnumerable<DirectorySpace> directories, long replicaBytes)
    {
        // Volumes have no names. Directories that report the same space are taken to share one.
        var volumes = directories.OrderBy(static one => one.IsCordoned)
            .DistinctBy(static one => (one.TotalBytes, one.UsableBytes)).ToList();
        if (volumes.Count == 0)
        {
            return broker;
        }

        // A fully cordoned broker retains its free space. Otherwise it would look full, and lose replicas that it is meant to keep.
        var isCordoned = volumes[0].IsCordoned;
        var used = volumes.Sum(static volume => volume.TotalBytes - volume.UsableBytes);
        var free = volumes.Where(volume => isCordoned || !volume.IsCordoned).Sum(static volume => volume.UsableBytes);
        return broker with
        {
            IsCordoned = isCordoned,
            CapacityBytes = volumes.Exists(static volume => volume.TotalBytes <= 0) ? null : used + free,
            OtherBytes = Math.Max(0, used - replicaBytes),
        };
    }
}
