using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>Compares a starting broker's logs with the replicas and directories of its previous registration.</summary>
internal static class LogCensus
{
    public static LogChanges Take(LogManager logs, ClusterImage image, NodeId node)
    {
        var previous = image.Brokers.GetValueOrDefault(node)?.LogDirs ?? [];
        var current = logs.Directories.Select(static directory => directory.State.Id.Value).ToList();
        var hasLostDirectory = logs.HasGivenUpDirectory || previous.Except(current).Any();
        var hasOtherDirectories = hasLostDirectory || current.Except(previous).Any();
        List<string> missing = [];
        List<string> returned = [];
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions.Where(partition => partition.Replicas.Contains(node)))
            {
                var name = new TopicPartition(topic.Name, partition.Index);
                var names = image.NamesOf(topic).Select(one => new TopicPartition(one, partition.Index)).ToList();
                var log = logs.Find(name) is { } found && found.TopicId == TopicId.Zero
                    ? found
                    : names.Select(logs.Find).FirstOrDefault(one => one?.TopicId == topic.Id);
                var isInNewDirectory = log is not null && !previous.Contains(log.Directory.Id.Value);
                var hasRecords = log?.View.LogEndOffset > Offset.Zero;
                if (LostPartitions.FindBroker(image, topic, partition) == node)
                {
                    // The empty log that replaced the lost one has had no leader to write to it.
                    returned.AddRange(hasRecords || isInNewDirectory ? [$"{name}"] : []);
                }
                else if (log is null ? names.Exists(one => IsGone(logs, one, hasOtherDirectories)) && !Exists(logs, name)
                    : hasLostDirectory && isInNewDirectory && !hasRecords)
                {
                    missing.Add($"{name}");
                }
            }
        }

        return new([.. missing], [.. returned]);
    }

    /// <summary>A log is not lost if a crash kept it from being created, or a full or failed disk from being opened.</summary>
    private static bool IsGone(LogManager logs, TopicPartition name, bool hasOtherDirectories) =>
        (hasOtherDirectories || logs.Directories.Select(directory => directory.SavedState(name))
            .Any(static saved => saved.RecoveryPoint > Offset.Zero || saved.HighWatermark > Offset.Zero))
        && logs.IsComplete
        && !Exists(logs, name);

    private static bool Exists(LogManager logs, TopicPartition name) =>
        logs.Directories.Any(one => one.State.FileSystem.DirectoryExists(Path.Combine(one.Path, LogFileNames.Directory(name))));
}
