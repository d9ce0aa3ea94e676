using ActorBroker.Model.Figures;

namespace ActorBroker.Diagnosis;

/// <summary>Reports a node's full and failed directories, and its failed and damaged replicas.</summary>
internal static class StorageChecks
{
    /// <summary>The same time as in the alert DiskFillsUp.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromDays(3);

    public static IEnumerable<Finding> Of(SelfReport node)
    {
        var hasFailedDirectory = node.Directories.Any(static directory => directory.Failure is not null);
        var faults = node.ReplicaFaults.Where(fault => fault.Kind != ReplicaFault.Offline || !hasFailedDirectory);
        return node.Directories.SelectMany(directory => Of(node, directory)).Concat(faults.Select(fault => Of(node.Node, fault)))
            .OfType<Finding>().Select(finding => finding with { Broker = node.Node });
    }

    /// <summary>Returns whether the report has a finding about a directory's state, which replaces a forecast.</summary>
    public static bool Covers(IEnumerable<SelfReport> nodes, int node, string path) => nodes.Any(report => report.Node == node
        && report.Directories.Any(directory => directory.Path == path
            && (directory.Failure is not null || directory.IsFull || directory.SecondsUntilFull < Soon.TotalSeconds)));

    private static IEnumerable<Finding?> Of(SelfReport node, DirectoryStatus directory)
    {
        const string MakeRoom =
            "free up disk space, reduce topic retention, or move partitions with actorbroker cluster rebalance. "
            + "actorbroker top shows what fills the disk";
        var disk = $"the disk of {directory.Path} on {node.Role} {node.Node}";
        var space = $"{Wording.Megabytes(directory.FreeBytes)} MB are free";
        if (directory.Failure is { } failure)
        {
            yield return Finding.Problem(
                $"log directory {directory.Path} of {node.Role} {node.Node} is offline: {failure.TrimEnd('.')}",
                "Repair or replace the disk, then restart the node") with
            {
                Outage = new(OutageKind.Disk, node.Node),
            };
        }
        else if (directory.IsFull)
        {
            yield return Finding.Problem(
                $"{disk} is full, so it rejects writes: {space}, and storage.min-free-bytes reserves "
                + $"{Wording.Megabytes(directory.MinFreeBytes)} MB",
                $"Writes resume once you {MakeRoom}") with
            {
                Outage = new(OutageKind.Disk, node.Node),
            };
        }
        else if (directory.SecondsUntilFull is { } seconds && seconds < Soon.TotalSeconds)
        {
            var time = DateTimeOffset.FromUnixTimeMilliseconds(node.TimeMs).AddSeconds(seconds);
            yield return Finding.Warning(
                $"{disk} is projected to be full by {Wording.Time(time)}: {space}, and the free space keeps shrinking",
                $"Before then, {MakeRoom}") with
            {
                Rank = FindingRank.Advisory,
            };
        }

        if (directory.Strays > 0)
        {
            yield return Finding.Warning(
                $"{directory.Path} has {directory.Strays} unused stray replica(s), totalling {directory.StrayBytes} bytes",
                $"Inspect the directories that end in -stray on node {node.Node}, then delete them") with
            {
                Rank = FindingRank.Advisory,
            };
        }
    }

    private static Finding? Of(int node, ReplicaFault fault) => fault.Kind switch
    {
        ReplicaFault.Offline => Finding.Problem(
            $"{fault.Count} replica(s) on broker {node} have failed and stay offline, including {fault.Example}",
            "Fix the error in the broker's log, then restart the broker") with
        {
            Outage = new(OutageKind.Disk, node),
        },
        ReplicaFault.Damaged => Finding.Warning(
            $"{fault.Count} replica(s) on broker {node} have damaged records, including {fault.Example}",
            "Check the disk. If no other replica can repair them, restore the records or delete them (docs/operations/damage.md)"),
        ReplicaFault.Uncleanable => Finding.Warning(
            $"{fault.Count} replica(s) on broker {node} cannot be compacted, including {fault.Example}: {fault.Reason?.TrimEnd('.')}",
            "They grow until the cause is fixed. Check the broker's log"),
        _ => null,
    };
}
