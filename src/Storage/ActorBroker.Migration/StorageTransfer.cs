using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration;

/// <summary>
/// Moves a node's log directories from Apache Kafka 4 in KRaft mode to ActorBroker, and back. The formats of the logs are the same; what is made anew is the metadata. The old directories are only read: a
/// segment that is closed and settled becomes a file of both by a hard link, all others are copied.
/// </summary>
/// <param name="onProgress">Told how many bytes are there, and how many there will be.</param>
public sealed class StorageTransfer(IFileSystem files, TimeProvider time, Action<long, long>? onProgress = null)
{
    private static readonly string[] Checkpoints =
        [LogFileNames.RecoveryPointCheckpoint, LogFileNames.HighWatermarkCheckpoint, LogFileNames.LogStartOffsetCheckpoint, LogFileNames.CleanerOffsetCheckpoint];

    /// <summary>Makes directories of ActorBroker from those of Kafka.</summary>
    /// <exception cref="MigrationException">They cannot be moved, or there is no room; nothing was changed.</exception>
    public TransferReport Import(TransferRequest request, CancellationToken stop) => Run(request, ImageTranslation.ToActorBroker, static source =>
    {
        if (File.Exists(source.Combine(LogFileNames.BootId)))
        {
            throw new MigrationException($"{source.Path} is already an ActorBroker directory: start a node with it");
        }
    }, stop);

    /// <summary>Creates directories for Kafka 4.3 or later from ActorBroker's.</summary>
    /// <exception cref="MigrationException">They cannot be moved, or there is no room; nothing was changed.</exception>
    public TransferReport Export(TransferRequest request, CancellationToken stop) =>
        Run(request, (image, notes) => ImageTranslation.ToKafka(image, request.Target, notes), static _ => { }, stop);

    private TransferReport Run(TransferRequest request, Func<ClusterImage, List<string>, ClusterImage> translate, Action<SourceDirectory> check, CancellationToken stop)
    {
        if (request.From.Count == 0 || request.From.Count != request.To.Count)
        {
            throw new MigrationException(
                $"cannot migrate {request.From.Count} directories to {request.To.Count}: each source directory needs one target directory");
        }

        var sources = new List<SourceDirectory>();
        try
        {
            foreach (var path in request.From)
            {
                sources.Add(SourceDirectory.Open(files, Path.GetFullPath(path)));
                check(sources[^1]);
            }

            CheckTogether(sources, request.TakesUnclosed);
            var targets = request.To.Select(path => TargetDirectory.Of(files, Path.GetFullPath(path))).ToList();
            var (metadata, holder) = FindMetadata(sources);
            var notes = sources.SelectMany(static source =>
                source.SetAside.Select(name => $"{name} is skipped: it is a stray or incomplete directory, not a replica")).ToList();
            LeaveOutOthers(sources, metadata.Image, notes);
            metadata = metadata with { Image = translate(metadata.Image, notes) };
            var plans = sources.ConvertAll(source => TransferPlan.Of(files, source, request.CopiesAll));
            CheckRoom(plans, targets, request);
            if (!request.IsDryRun)
            {
                Make(sources, plans, targets, (metadata, holder), stop);
            }

            return Report(sources, plans, metadata.Image, notes);
        }
        finally
        {
            sources.ForEach(static source => source.Dispose());
        }
    }

    private static void CheckTogether(List<SourceDirectory> sources, bool takesUnclosed)
    {
        if (sources.Select(static source => (source.Owner.ClusterId, source.Owner.NodeId)).Distinct().Count() > 1)
        {
            throw new MigrationException(
                "the directories belong to several nodes: "
                + $"{string.Join(", ", sources.Select(static source => $"{source.Path} of node {source.Owner.NodeId} in cluster {source.Owner.ClusterId}"))}. "
                + "Move the directories of one node at a time");
        }

        if (!takesUnclosed && sources.Find(static source => !source.IsClosed) is { } open)
        {
            throw new MigrationException(
                $"{open.Path} was not shut down cleanly: start its node again and stop it (SIGTERM), or request recovery (--recover)");
        }
    }

    private (StoredMetadata Metadata, int Holder) FindMetadata(List<SourceDirectory> sources)
    {
        for (var i = 0; i < sources.Count; i++)
        {
            if (StoredMetadata.TryRead(files, sources[i].Path) is { } found)
            {
                return (found, i);
            }
        }

        throw new MigrationException(
            $"there is no {StoredMetadata.JournalName} in {string.Join(", ", sources.Select(static source => source.Path))}. If "
            + "metadata.log.dir is a separate directory, specify it too. A ZooKeeper-based cluster has no metadata log: migrate it to "
            + "KRaft first, with Kafka 3.9");
    }

    /// <summary>Only what the metadata says is this node's moves. All of that must be there: an empty log in place of a full one would count as its newest state.</summary>
    private void LeaveOutOthers(List<SourceDirectory> sources, ClusterImage image, List<string> notes)
    {
        var node = sources[0].Owner.NodeId;
        var replicas = image.Topics.Values.SelectMany(topic => topic.Partitions.Where(partition => partition.Replicas.Contains(node))
            .Select(partition => KeyValuePair.Create(new TopicPartition(topic.Name, partition.Index), topic.Id))).ToDictionary();
        foreach (var source in sources)
        {
            var strangers = source.Partitions.Where(partition => !replicas.TryGetValue(partition, out var id) || TopicOf(source, partition) is var found && found != id && found != TopicId.Zero).ToList();
            strangers.ForEach(partition => source.Partitions.Remove(partition));
            notes.AddRange(strangers.Order(Comparer<TopicPartition>.Create(static (left, right) => string.CompareOrdinal(left.ToString(), right.ToString())))
                .Select(static partition => $"{partition} is skipped: it is no longer assigned to this node"));
        }

        if (replicas.Keys.Except(sources.SelectMany(static source => source.Partitions)).Select(static partition => partition.ToString()).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } missing)
        {
            throw new MigrationException(
                $"{missing.Count} replicas of node {node} are in none of the directories, including {missing[0]}: specify all "
                + "directories of the node (log.dirs)");
        }
    }

    private TopicId TopicOf(SourceDirectory source, TopicPartition partition) =>
        PartitionMetadataFile.Read(files, source.Combine(Path.Combine(LogFileNames.Directory(partition), LogFileNames.PartitionMetadata)));

    private void CheckRoom(List<TransferPlan> plans, List<TargetDirectory> targets, TransferRequest request)
    {
        foreach (var (plan, target, path) in plans.Zip(targets, request.To))
        {
            if (target.AvailableBytes() is var available && available < plan.CopiedBytes)
            {
                throw new MigrationException(
                    $"not enough free space at {path}: {plan.CopiedBytes:N0} bytes must be copied, but {available:N0} are free");
            }
        }
    }

    private void Make(List<SourceDirectory> sources, List<TransferPlan> plans, List<TargetDirectory> targets, (StoredMetadata Stored, int Holder) metadata, CancellationToken stop)
    {
        var (done, total) = (0L, plans.Sum(static plan => plan.LinkedBytes + plan.CopiedBytes));
        try
        {
            for (var i = 0; i < sources.Count; i++)
            {
                targets[i].Fill(plans[i], bytes => onProgress?.Invoke(done += bytes, total), stop);
                foreach (var name in Checkpoints)
                {
                    targets[i].WriteCheckpoint(name, sources[i].Checkpoint(name).Where(entry => sources[i].Partitions.Contains(entry.Key)).ToDictionary());
                }

                if (i == metadata.Holder)
                {
                    targets[i].Write(metadata.Stored, time.GetUtcNow().ToUnixTimeMilliseconds());
                }

                targets[i].Sync(plans[i]);
            }

            if (sources.Find(source => source.IsClosed && !files.FileExists(source.Combine(LogFileNames.CleanShutdown))) is { } started)
            {
                throw new MigrationException(
                    $"a node was started with {started.Path} during the migration: the copy may be inconsistent and is removed");
            }

            for (var i = 0; i < sources.Count; i++)
            {
                targets[i].Finish(sources[i].Owner);
            }
        }
        catch (Exception e)
        {
            targets.ForEach(static target => target.GiveUp());
            throw e is DiskFullException ? new MigrationException($"{e.Message}. The partial copy is removed", e) : e;
        }
    }

    private static TransferReport Report(List<SourceDirectory> sources, List<TransferPlan> plans, ClusterImage image, List<string> notes) => new(
        sources[0].Owner.ClusterId,
        sources[0].Owner.NodeId.Value,
        image.Brokers.Count,
        image.Topics.Count,
        sources.Sum(static source => source.Partitions.Count),
        plans.Sum(static plan => plan.LinkedBytes),
        plans.Sum(static plan => plan.CopiedBytes),
        image.Credentials.Keys.Select(static credential => credential.User).Distinct().Count(),
        image.Acls.Count,
        image.Quotas.Count,
        image.Tokens.Count,
        notes);
}
