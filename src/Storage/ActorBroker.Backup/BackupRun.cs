using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Backup;

/// <summary>One full or incremental backup into a directory.</summary>
internal sealed class BackupRun(BatchClient client, BackupDirectory directory, ITransferProgress progress)
{
    private const int CheckpointIntervalMs = 5000;

    private readonly Lock gate = new();
    private long checkpointAtMs;

    /// <summary>Gets the manifest from before this run, or null for a new backup.</summary>
    public BackupManifest? Previous { get; private set; }

    /// <summary>Copies the topics and returns the manifest to commit, which also lists the topics of earlier runs.</summary>
    public async Task<BackupManifest> CopyAsync(string clusterId, IReadOnlyList<TopicDescription> topics, CancellationToken cancellation)
    {
        (Previous, var interrupted) = directory.ReadRuns();
        if ((Previous ?? interrupted) is { } earlier && earlier.ClusterId != clusterId)
        {
            throw new BackupException(
                $"{directory.Root} is a backup of cluster {earlier.ClusterId}, not {clusterId}. Choose a new directory.");
        }

        List<SavedFile> files = [.. Previous?.AllFiles() ?? [], .. interrupted?.AllFiles() ?? []];
        files.ForEach(directory.CheckSize);
        directory.DeleteAllExcept(files);

        var planner = new BackupPlanner(client, progress, Previous, interrupted);
        var manifest = new BackupManifest(
            clusterId, (Previous?.Run ?? 0) + 1, planner.StartedAt, await planner.PlanAsync(topics, cancellation));
        var copies = manifest.Topics.SelectMany(topic => topic.Partitions.Select((_, index) =>
            new PartitionBackup(client, directory, progress, topic, index, planner.Ends[new TopicPartition(topic.Name, index)]))).ToList();
        CheckpointIfDue(manifest);
        await progress.RunAsync(
            ("Backing up", copies.Sum(static copy => copy.Remaining), "offsets"), copies,
            (copy, token) => copy.RunAsync(manifest.StartedAt, () => CheckpointIfDue(manifest), token), cancellation);

        // Fetches address a topic by name, so they would not notice that it was replaced.
        var ids = (await client.Admin.ListTopicsAsync(cancellation: cancellation))
            .ToDictionary(static one => one.Name, static one => one.TopicId);
        if (topics.FirstOrDefault(topic => ids.GetValueOrDefault(topic.Name, topic.TopicId) != topic.TopicId) is { } recreated)
        {
            throw new BackupException($"Topic {recreated.Name} was recreated during the backup. Run the backup again.");
        }

        return manifest with
        {
            Topics = [.. manifest.Topics.UnionBy(Previous?.Topics ?? [], static topic => (topic.Name, topic.Generation))],
        };
    }

    private void CheckpointIfDue(BackupManifest manifest)
    {
        lock (gate)
        {
            if (Environment.TickCount64 >= checkpointAtMs)
            {
                // Other partitions keep adding files, which the checkpoint's directory sync would not cover.
                var topics = manifest.Topics.Select(static topic => topic with { Partitions = [.. topic.Partitions] });
                directory.Checkpoint(manifest with { Topics = [.. topics] });
                checkpointAtMs = Environment.TickCount64 + CheckpointIntervalMs;
            }
        }
    }
}
