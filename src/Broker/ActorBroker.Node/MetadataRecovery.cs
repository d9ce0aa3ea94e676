using ActorBroker.Controllers;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>Recovers the metadata journal of a stopped node, and describes the result to the operator.</summary>
/// <param name="print">Receives each line of the report.</param>
internal sealed class MetadataRecovery(Action<string> print)
{
    public bool IsDryRun { get; init; }

    /// <summary>Gets whether one of several controllers may be recovered, although the others may have intact journals.</summary>
    public bool IsForced { get; init; }

    /// <inheritdoc cref="MetadataSalvage.PartitionCounts"/>
    public Dictionary<string, int> PartitionCounts { get; init; } = [];

    /// <exception cref="IOException">The directories cannot be used, or recovery must be forced.</exception>
    /// <exception cref="InvalidDataException">A later release has written the journal.</exception>
    public void Run(IReadOnlyList<string> dataDirectories)
    {
        using var recovery = new JournalRecovery(RealFileSystem.Instance, dataDirectories, mayBeMissing: IsForced, PartitionCounts);
        foreach (var (topic, count) in PartitionCounts)
        {
            if ((recovery.Salvage.Image.FindTopic(topic)?.Partitions.Count ?? 0) is var found && found != count)
            {
                throw new IOException($"--partitions {topic}={count} does not apply, because {found} partitions of it were found");
            }
        }

        Report(recovery);
        if (IsDryRun)
        {
            return;
        }

        if (recovery.Salvage.Voters?.Voters.Length > 1 && !IsForced)
        {
            throw new IOException(
                "this node is one of several controllers, and copies a damaged journal from the others when it starts. If a majority "
                + "of the journals is lost, stop all nodes and repeat this command with --force on one controller");
        }

        var kept = recovery.Write(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        print(kept is null ? "Wrote a new metadata journal." : $"Wrote a new metadata journal. The old one is kept in {kept}.");
        print(recovery.Salvage.HasOtherNodes
            ? "Before you start the nodes, move __cluster_metadata-0, .actorbroker_journal and cluster-image out of the data "
                + "directories of all other nodes. They would otherwise delete the partitions of topics that were not recovered."
            : "You can start the node now.");
    }

    private void Report(JournalRecovery recovery)
    {
        var salvage = recovery.Salvage;
        print($"Found {salvage.Image.Topics.Count} topics with {salvage.Image.PartitionCount} partitions for {recovery.Source}.");
        print($"Damaged bytes: {salvage.DamagedBytes}. Records missing at the end: {recovery.MissingAtEnd}. "
            + $"Changes skipped because they depend on lost ones: {salvage.SkippedChanges}.");
        foreach (var topic in salvage.RebuiltTopics)
        {
            print($"Topic {topic} is rebuilt from its directories with unlimited retention. Restore its settings.");
            print($"It gets {salvage.Image.FindTopic(topic)?.Partitions.Count} partitions. If it had another number, because a lost "
                + $"directory had some of them, use --partitions {topic}=COUNT.");
        }

        foreach (var directory in salvage.UnusedDirectories)
        {
            print($"{directory} belongs to no recovered partition. The node will set it aside.");
        }

        print("Changes in the lost part of the journal are undone. Check the ACLs, users, quotas and topic settings.");
    }
}
