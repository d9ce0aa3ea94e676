using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Determines which acknowledged records a broker may have lost since its previous registration.</summary>
internal sealed class RestartLoss(RegisterBroker command, BrokerImage previous)
{
    private const string All = "*";

    private readonly bool hasOtherDisk = !command.LogDirs.IsEmpty && previous.LogDirs.Except(command.LogDirs).Any();
    private readonly HashSet<string> unsynced = [.. command.UnsyncedTopics];
    private readonly HashSet<string> truncated = [.. command.TruncatedPartitions];

    /// <param name="isConfiguredToSync">The controller's view, used for a broker that does not track its flush modes.</param>
    /// <param name="names">The topic's names. A broker that was down reports a deleted or undeleted topic under an earlier one.</param>
    public RecordLoss Of(IEnumerable<string> names, int index, bool isConfiguredToSync)
    {
        if (hasOtherDisk)
        {
            return RecordLoss.Everything;
        }

        if (names.Any(name => Matches(truncated, $"{new TopicPartition(name, index)}")))
        {
            return RecordLoss.Unflushed;
        }

        var synced = command.TrackedIncarnations.IsEmpty
            ? isConfiguredToSync
            : command.TrackedIncarnations.Contains(previous.IncarnationId) && !names.Any(name => Matches(unsynced, name));
        return synced || command.PreviousEpoch == previous.Epoch ? RecordLoss.None : RecordLoss.Unflushed;
    }

    private static bool Matches(HashSet<string> names, string name) => names.Contains(name) || names.Contains(All);
}
