using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>
/// Builds an image from every batch of a damaged journal that is still valid, and from the partitions in the node's log
/// directories. It only reads.
/// </summary>
internal sealed class MetadataSalvage(IFileSystem files, NodeId node)
{
    /// <summary>Lost changes may have advanced epochs, which must never repeat.</summary>
    public const int EpochMargin = 1_000;

    private const int DefaultInternalPartitions = 50;
    private const long ProducerIdMargin = 1_000_000_000;

    private readonly HashSet<TopicId> deleted = [];

    public ClusterImage Image { get; private set; } = ClusterImage.Empty;

    /// <summary>Gets the newest voter set that was found, or null.</summary>
    public VoterSet? Voters { get; private set; }

    /// <summary>Gets the offset after the last valid batch.</summary>
    public Offset End { get; private set; }

    public bool HasOtherNodes => Image.Brokers.Keys.Any(broker => broker != node) || Voters?.Voters.Length > 1;

    public long DamagedBytes { get; private set; }

    /// <summary>Gets the number of intact changes that depend on a lost one.</summary>
    public int SkippedChanges { get; private set; }

    /// <summary>Gets the topics that were recreated from their directories, without their settings.</summary>
    public List<string> RebuiltTopics { get; } = [];

    /// <summary>Gets the partition counts that the operator remembers, by topic.</summary>
    public IReadOnlyDictionary<string, int>? PartitionCounts { get; init; }

    /// <summary>Gets the directories that belong to no known topic and could not be used.</summary>
    public List<string> UnusedDirectories { get; } = [];

    /// <exception cref="InvalidDataException">A later release has written the journal.</exception>
    public void ReadJournal(JournalFiles journal)
    {
        foreach (var snapshot in journal.Snapshots.Take(1))
        {
            journal.ReadFile(journal.PathOf(snapshot)).ForEach(Apply);
            End = snapshot.Offset;
        }

        var start = End;
        foreach (var segment in journal.SegmentsFrom(start))
        {
            // No checksum covers a base offset, so it is used only where damage hides the previous batch's end.
            Offset? next = segment;
            foreach (var extent in journal.ReadSegment(segment))
            {
                next = extent.Batch is { } batch ? (next ?? batch.BaseOffset) + batch.Count : null;
                if (!(next <= start))
                {
                    Apply(extent);
                    End = Offset.Max(End, next ?? End);
                }
            }
        }
    }

    /// <summary>Adds the topics and partitions that have logs here but are missing from the image.</summary>
    public void AddLocalPartitions(IEnumerable<string> logDirectories)
    {
        foreach (var logs in logDirectories.SelectMany(FindLogs).GroupBy(log => (log.Partition.Topic, log.TopicId)))
        {
            var (name, id) = logs.Key;
            var count = logs.Max(log => log.Partition.Partition) + 1;
            var known = Image.FindTopic(id);
            if (known is null)
            {
                // A gap shows that a directory is lost, which may have had the last partitions. Coordinators hash by their count.
                var assumed = TopicName.IsInternal(name) && logs.Count() < count ? DefaultInternalPartitions : count;
                count = Math.Max(count, PartitionCounts?.GetValueOrDefault(name, assumed) ?? assumed);
            }

            if (deleted.Contains(id) || known?.Partitions.Count >= count)
            {
                continue;
            }

            // Which other brokers have replicas, and which of them are in sync, cannot be guessed.
            if (HasOtherNodes || id == TopicId.Zero)
            {
                UnusedDirectories.AddRange(logs.Where(log => !(log.Partition.Partition < known?.Partitions.Count)).Select(log => log.Path));
                continue;
            }

            if (known is null)
            {
                AddTopic(name, id);
            }

            var epoch = new LeaderEpoch(logs.Max(log => LatestEpochOf(log.Path)));
            for (var index = known?.Partitions.Count ?? 0; index < count; index++)
            {
                Apply(new PartitionCreated(id, new PartitionImage(index, [node], [node], NodeId.None, epoch, default)));
            }
        }
    }

    /// <summary>Returns the image with its epochs and producer ids beyond any that lost changes may have used.</summary>
    public ClusterImage WithMargins() => ImageEvents.Of(Image)
        .Select(change => change is PartitionCreated { Partition: var partition } created
            ? created with
            {
                Partition = partition with
                {
                    LeaderEpoch = new LeaderEpoch(partition.LeaderEpoch.Value + EpochMargin),
                    Epoch = new PartitionEpoch(partition.Epoch.Value + EpochMargin),
                },
            }
            : change)
        .Aggregate(ClusterImage.Empty, (image, change) => image.Apply(change)) with
    {
        NextProducerId = Image.NextProducerId + ProducerIdMargin,
    };

    private void AddTopic(string name, TopicId id)
    {
        Apply(new TopicCreated(id, name));
        RebuiltTopics.Add(name);

        // The default retention could delete records that the topic's own settings kept.
        var isCompacted = name is TopicName.ConsumerOffsets or TopicName.TransactionState
            || Inventory.Of(new()).FindOwner(name)?.SafeSettings.GetValueOrDefault("cleanup.policy") == "compact";
        Apply(new ConfigChanged(ConfigResource.Topic(name), "retention.ms", "-1"));
        Apply(new ConfigChanged(ConfigResource.Topic(name), "retention.bytes", "-1"));
        Apply(new ConfigChanged(ConfigResource.Topic(name), "cleanup.policy", isCompacted ? "compact" : "delete"));
    }

    private void Apply(JournalExtent extent)
    {
        if (extent.Batch is null)
        {
            DamagedBytes += extent.Bytes.Length;
            return;
        }

        Voters = extent.Batch.Voters ?? Voters;
        JournalRecords.ReadEvents(extent.Bytes.Span, new Offset(long.MinValue), (_, change) => Apply(change));
    }

    private void Apply(MetadataEvent change)
    {
        if (change is TopicDeleted deletion)
        {
            deleted.Add(deletion.Id);
        }
        else if (change is TopicCreated created && Image.FindTopic(created.Name) is { } predecessor && predecessor.Id != created.Id)
        {
            Apply(new TopicDeleted(predecessor.Id));
        }

        try
        {
            Image = Image.Apply(change);
        }
        catch (Exception e) when (e is ArgumentException or KeyNotFoundException or ProtocolException)
        {
            SkippedChanges++;
        }
    }

    private IEnumerable<(TopicPartition Partition, TopicId TopicId, string Path)> FindLogs(string logDirectory)
    {
        var directories = files.List(logDirectory).Where(entry => entry.IsDirectory);
        foreach (var entry in directories.OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            if (LogFileNames.TryParseDirectory(entry.Name, out var partition) && partition != MetadataJournal.Partition)
            {
                var path = Path.Combine(logDirectory, entry.Name);
                yield return (partition, TopicIdOf(path), path);
            }
        }
    }

    private TopicId TopicIdOf(string path)
    {
        try
        {
            return PartitionMetadataFile.Read(files, Path.Combine(path, LogFileNames.PartitionMetadata));
        }
        catch (CorruptFileException)
        {
            return TopicId.Zero;
        }
    }

    private int LatestEpochOf(string path)
    {
        try
        {
            var epochs = LeaderEpochCheckpointFile.TryRead(files, Path.Combine(path, LogFileNames.LeaderEpochCheckpoint));
            return epochs is [.., var last] ? last.Epoch.Value : 0;
        }
        catch (CorruptFileException)
        {
            return 0;
        }
    }
}
