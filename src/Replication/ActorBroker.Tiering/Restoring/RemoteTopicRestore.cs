using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Format;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Restoring;

/// <summary>
/// Restores one topic: reads the manifests, copies the objects to a new topic id, and creates the topic with its catalog. The source
/// is only read, so a cluster that still owns it and the restored topic never delete each other's objects.
/// </summary>
internal sealed class RemoteTopicRestore(TieringContext context, TopicRestoreArguments arguments, CancellationToken cancellation)
{
    private const int MaxAttempts = 5;
    private const int MaxWarnings = 100;

    private static readonly TimeSpan MaxMarkerWait = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MarkerPollInterval = TimeSpan.FromMilliseconds(200);

    private readonly SegmentArchive archive = context.Archive;
    private TopicRestoreStatus status = new();

    /// <summary>The folder to delete after a failure. Null while the controller may have created the topic.</summary>
    private TopicKey? uncommitted;

    public TopicRestoreStatus Status => Volatile.Read(ref status);

    /// <summary>Runs the restore. A failure is reported in <see cref="Status"/>.</summary>
    /// <param name="stopping">Also cancels the cleanup after a failure.</param>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await (arguments.Topic is { } name ? RestoreAsync(name) : FindSourcesAsync(null)).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            var reason = cancellation.IsCancellationRequested ? "The restore was interrupted. Run it again." : error.Message;
            Update(old => old with { Error = reason });
            await CleanUpAsync(reason, stopping).ConfigureAwait(false);
        }

        Update(static old => old with { IsDone = true });
    }

    private async Task RestoreAsync(string name)
    {
        var image = context.Cluster.Image;
        ThrowIf(TopicName.Problem(name) ?? image.TieringProblem);
        ThrowIf(image.FindTopic(name) is null ? null : $"Topic '{name}' already exists.");
        var sources = await FindSourcesAsync(name).ConfigureAwait(false);
        ThrowIf(sources.Count switch
        {
            0 => $"The remote store {context.Options.Store} has no topic '{name}'{(arguments.SourceId is null ? "" : " with that id")}. "
                + "Use --restore without --topic to list its topics.",
            1 => null,
            _ => $"The remote store has several topics named '{name}'. Choose one with --topic-id: "
                + string.Join(", ", Status.Sources.Select(static source => $"{source.Id} (cluster {source.ClusterId})")),
        });

        var (source, manifest) = sources[0];
        var command = await PlanAsync(source, manifest).ConfigureAwait(false);
        var check = await context.AskControllerAsync(command, cancellation).ConfigureAwait(false) as VerdictReply;
        ThrowIf(check is null ? "The controller did not respond. Run the restore again." : ProblemOf(check.Verdict));
        if (arguments.DryRun)
        {
            return;
        }

        var target = new TopicKey(name, command.Topic.Id);
        uncommitted = target;
        RemoteStoreTrace.Restoring(context.Log, source.Folder, target.Folder);
        foreach (var log in command.Logs)
        {
            command = command with { Logs = command.Logs.Replace(log, await CopyAsync(source, target, log).ConfigureAwait(false)) };
        }

        // Segments also disappear when the source topic is deleted, which removes its manifest first.
        await RetryAsync(() => archive.ReadTopicAsync(source, cancellation)).ConfigureAwait(false);

        // Written last: a folder without it is never in use, and cannot be the source of another restore.
        manifest = manifest with { ClusterId = context.Cluster.ClusterId };
        await RetryAsync(() => archive.WriteTopicAsync(target, manifest, cancellation)).ConfigureAwait(false);
        await CommitAsync(target, command with { ValidateOnly = false }).ConfigureAwait(false);
        Update(old => old with { TopicId = target.Id.ToString() });
        await AwaitMarkersAsync(target, command.Logs).ConfigureAwait(false);
    }

    /// <summary>Waits until each leader's <see cref="MarkerRepair"/> has ended the transactions whose markers were not uploaded.</summary>
    private async Task AwaitMarkersAsync(TopicKey target, IEnumerable<RestoredRemoteLog> logs)
    {
        var started = context.Time.GetTimestamp();
        foreach (var log in logs.Where(static log => !log.Segments.IsEmpty))
        {
            while (!await HasMarkersAsync(target, log).ConfigureAwait(false))
            {
                if (context.Time.GetElapsedTime(started) > MaxMarkerWait)
                {
                    Warn($"The leader of partition {log.Partition} is still searching for open transactions. Until it has written "
                        + $"{target.MarkersOf(log.Partition)}, a backup or a mirror of the topic can miss their records.");
                    break;
                }

                await Task.Delay(MarkerPollInterval, context.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> HasMarkersAsync(TopicKey target, RestoredRemoteLog log)
    {
        try
        {
            // Retention may have removed the segments since.
            var (image, end) = (context.Cluster.Image, RestoreRules.EndOf(log));
            return image.RemoteLogOf(new(target.Id, log.Partition)).StartOffset >= end
                || await archive.ReadMarkedEndAsync(target, log.Partition, cancellation).ConfigureAwait(false) >= end;
        }
        catch (ObjectStoreException)
        {
            return false;
        }
    }

    private async Task<List<(TopicKey Key, TopicManifest Manifest)>> FindSourcesAsync(string? name)
    {
        List<(TopicKey Key, TopicManifest Manifest)> found = [];
        var keys = await RetryAsync(() => archive.ListTopicsAsync(name, cancellation)).Unwrap().ConfigureAwait(false);
        foreach (var key in keys.Where(key => arguments.SourceId is null || arguments.SourceId == key.Id.ToString()))
        {
            try
            {
                var manifest = await RetryAsync(() => archive.ReadTopicAsync(key, cancellation)).Unwrap().ConfigureAwait(false);
                found.AddRange(name is null || manifest.Name == name ? [(key, manifest)] : []);
            }
            catch (CorruptObjectException error) when (name is null)
            {
                Warn(error.Message);
            }
            catch (ObjectNotFoundException)
            {
                if ((await archive.ListAsync(key, null, cancellation).ConfigureAwait(false)).Count > 0)
                {
                    Warn($"The folder {key.Folder} has no topic.json. A restore or deletion is in progress or was interrupted.");
                }
            }
        }

        var sources = found.ConvertAll(
            static one => new StoredTopic(one.Manifest.Name, $"{one.Key.Id}", one.Manifest.ClusterId, one.Manifest.Partitions));
        Update(old => old with { Sources = sources });
        return found;
    }

    private async Task<RestoreRemoteTopic> PlanAsync(TopicKey source, TopicManifest manifest)
    {
        Task<OffsetsDocument> ReadOffsetsAsync(int partition) =>
            RetryAsync(() => archive.ReadOffsetsAsync(source, partition, cancellation)).Unwrap();

        // A running source adds and expires segments, so the listing must follow the end offsets and precede the start offsets.
        var earlier = await MapAsync([.. Enumerable.Range(0, manifest.Partitions)], ReadOffsetsAsync).ConfigureAwait(false);
        var keys = await RetryAsync(() => archive.ListAsync(source, null, cancellation)).Unwrap().ConfigureAwait(false);
        var copies = (await MapAsync(keys, DescribeAsync).ConfigureAwait(false)).OfType<StoredCopy>().ToList();
        var byPartition = copies.ToLookup(static copy => copy.Partition);
        var count = copies.Select(static copy => copy.Partition + 1).Append(manifest.Partitions).Max();
        var logs = await MapAsync([.. Enumerable.Range(0, count)], async index =>
        {
            var start = new Offset((await ReadOffsetsAsync(index).ConfigureAwait(false)).LogStartOffset);
            start = byPartition[index].Select(static copy => copy.LogStart).Append(start).Max();
            var log = RestoreRules.Rebuild(index, start, byPartition[index].Select(static copy => copy.Segment));
            if (log.StartOffset > start)
            {
                WarnOfGap(index, start, log.StartOffset - 1);
            }

            var (end, recordedEnd) = (RestoreRules.EndOf(log), new Offset(earlier.ElementAtOrDefault(index)?.EndOffset ?? 0));
            if (end < recordedEnd)
            {
                WarnOfGap(index, end, recordedEnd - 1);
            }

            return log;
        }).ConfigureAwait(false);

        var topic = NewTopicOf(manifest with { Partitions = count });
        Report(topic, logs);
        var producerIdFloor = copies.Max(static copy => (long?)copy.MaxProducerId) + 1 ?? 0;
        return new(topic, [.. logs.Where(static log => RestoreRules.EndOf(log) > Offset.Zero)], producerIdFloor, ValidateOnly: true);
    }

    /// <summary>Returns null for an upload that did not finish.</summary>
    private async Task<StoredCopy?> DescribeAsync(SegmentKey key)
    {
        try
        {
            var stored = await RetryAsync(() => archive.ReadManifestAsync(key, cancellation)).Unwrap().ConfigureAwait(false);
            var segment = new RemoteSegment(
                key.Id, key.BaseOffset, stored.NextOffset, stored.Size, stored.MaxTimestamp, stored.LeaderEpoch,
                [.. stored.Epochs.Select(static entry => new RemoteEpoch(entry.Epoch, entry.StartOffset))]);
            return new(key.Partition, segment, stored.LogStartOffset, stored.MaxProducerId);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }

    private NewTopic NewTopicOf(TopicManifest manifest)
    {
        var brokers = context.Cluster.Image.Brokers.Values.Count(static broker => broker.IsActive);
        if (arguments.ReplicationFactor is null && brokers < manifest.ReplicationFactor)
        {
            Warn($"The replication factor is {brokers} instead of {manifest.ReplicationFactor}, because the cluster has too few brokers.");
        }

        // Throttles name the brokers of the old cluster.
        var configs = manifest.Configs.ToImmutableSortedDictionary(static config => config.Key, static string? (config) => config.Value)
            .RemoveRange([TopicConfigNames.LeaderThrottledReplicas, TopicConfigNames.FollowerThrottledReplicas])
            .SetItem(TopicConfigNames.RemoteStorageEnable, "true")
            .SetItems(arguments.Configs?.Select(static config => KeyValuePair.Create(config.Key, (string?)config.Value)) ?? []);
        ThrowIf(ConfigDefinition.IsTrue(configs[TopicConfigNames.RemoteStorageEnable] ?? "")
            ? null
            : $"A restored topic needs {TopicConfigNames.RemoteStorageEnable}=true.");
        var replicationFactor = arguments.ReplicationFactor ?? (short)Math.Min(brokers, manifest.ReplicationFactor);
        return new(
            manifest.Name, TopicId.NewRandom(), manifest.Partitions, replicationFactor,
            ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty, configs);
    }

    private void Report(NewTopic topic, RestoredRemoteLog[] logs)
    {
        var nowMs = context.Clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds();
        if (long.TryParse(topic.Configs.GetValueOrDefault(TopicConfigNames.RetentionMs), out var retentionMs) && retentionMs >= 0
            && logs.Any(log => log.Segments is [var oldest, ..] && nowMs - oldest.MaxTimestampMs > retentionMs))
        {
            Warn("Some records are older than retention.ms and will expire. To keep them, restore with --config retention.ms=-1.");
        }

        foreach (var log in logs)
        {
            foreach (var (first, last) in RestoreRules.GapsOf(log))
            {
                WarnOfGap(log.Partition, first, last);
            }
        }

        Update(old => old with { Partitions = Array.ConvertAll(logs, SummaryOf) });
    }

    private static RestoredPartition SummaryOf(RestoredRemoteLog log) => new(
        log.Partition, log.StartOffset.Value, RestoreRules.EndOf(log).Value, log.Segments.Length,
        log.Segments.Sum(static segment => segment.SizeBytes));

    private async Task<RestoredRemoteLog> CopyAsync(TopicKey source, TopicKey target, RestoredRemoteLog log)
    {
        var segments = await MapAsync([.. log.Segments.Index()], async entry =>
        {
            var (index, segment) = entry;
            var key = new SegmentKey(source, log.Partition, segment.BaseOffset, segment.Id);
            if (await TryCopyAsync(key, target).ConfigureAwait(false) is not { } stored)
            {
                Warn($"Offsets {segment.BaseOffset} to {segment.EndOffset - 1} of partition {log.Partition} were deleted from the source "
                    + "during the restore.");
                return null;
            }

            Update(old => old with { CopiedBytes = old.CopiedBytes + segment.SizeBytes });
            if (index == 0 || (log.Segments[index - 1].EndOffset is var covered && covered <= segment.BaseOffset))
            {
                return segment;
            }

            // Rounded up to a chunk, so that retention never counts an offset twice.
            var shared = stored.Chunks.FirstOrDefault(chunk => chunk.NextOffset >= covered, stored.Chunks[^1]);
            return segment with { OverlapBytes = shared.Position + shared.Size };
        }).ConfigureAwait(false);
        var start = log.Segments.TakeWhile((_, index) => segments[index] is null).LastOrDefault()?.EndOffset ?? log.StartOffset;
        log = segments.OfType<RemoteSegment>().ToImmutableArray() is [var first, ..] copied
            ? log with { StartOffset = Offset.Max(start, first.BaseOffset), Segments = copied }
            : log with { StartOffset = start, Segments = [] };
        Update(old => old with { Partitions = [.. old.Partitions.Select(one => one.Partition == log.Partition ? SummaryOf(log) : one)] });
        var offsets = new OffsetsDocument(log.StartOffset.Value, log.Segments.LastOrDefault()?.EndOffset.Value ?? 0);
        await RetryAsync(() => archive.WriteOffsetsAsync(target, log.Partition, offsets, cancellation)).ConfigureAwait(false);
        return log;
    }

    /// <summary>Returns null if the source's cluster has deleted the segment since it was listed, usually because of retention.</summary>
    private async Task<SegmentManifest?> TryCopyAsync(SegmentKey key, TopicKey target)
    {
        try
        {
            return await RetryAsync(() => archive.CopyAsync(key, target, cancellation)).Unwrap().ConfigureAwait(false);
        }
        catch (ObjectNotFoundException)
        {
            // A deletion removes the manifest first, so a manifest without its batches is damage.
            if (await DescribeAsync(key).ConfigureAwait(false) is not null)
            {
                throw;
            }

            await RetryAsync(() => archive.DeleteAsync(key with { Topic = target }, cancellation)).ConfigureAwait(false);
            return null;
        }
    }

    private async Task CommitAsync(TopicKey target, RestoreRemoteTopic command)
    {
        uncommitted = null;
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var reply = await context.AskControllerAsync(command, cancellation).ConfigureAwait(false) as VerdictReply;
            var image = context.Cluster.Image;
            if (reply is { Verdict.IsOk: true } || image.FindTopic(target.Id) is not null)
            {
                return;
            }

            if (image.Version >= reply?.Version)
            {
                // An earlier attempt without a reply could still take effect.
                uncommitted = attempt == 1 ? target : null;
                ThrowIf(ProblemOf(reply!.Verdict));
            }

            await Task.Delay(context.Backoff(attempt), context.Time, cancellation).ConfigureAwait(false);
        }

        ThrowIf($"The controller did not respond. If the topic does not appear with id {target.Id}, run the restore again.");
    }

    private async Task CleanUpAsync(string reason, CancellationToken stopping)
    {
        if (uncommitted is not { } target)
        {
            return;
        }

        RemoteStoreTrace.RestoreFailed(context.Log, target.Folder, reason);
        try
        {
            await archive.DeleteTopicAsync(target, stopping).ConfigureAwait(false);
        }
        catch (Exception error) when (error is ObjectStoreException or OperationCanceledException)
        {
            Warn($"The incomplete copy could not be removed. Delete the folder {target.Folder} from the store.");
        }
    }

    /// <summary>Maps concurrently. After a failure, running calls complete, so that no write arrives after the cleanup.</summary>
    private async Task<TResult[]> MapAsync<T, TResult>(List<T> items, Func<T, Task<TResult>> map)
    {
        var results = new TResult[items.Count];
        var limits = new ParallelOptions { MaxDegreeOfParallelism = context.Options.MaxConcurrentCopies, CancellationToken = cancellation };
        await Parallel.ForAsync(0, items.Count, limits, async (index, _) => results[index] = await map(items[index]).ConfigureAwait(false))
            .ConfigureAwait(false);
        return results;
    }

    private async Task<TTask> RetryAsync<TTask>(Func<TTask> call)
        where TTask : Task
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var request = call();
                await request.ConfigureAwait(false);
                return request;
            }
            catch (ObjectStoreException error) when (attempt < MaxAttempts && !error.IsDamage)
            {
                await Task.Delay(context.Backoff(attempt), context.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private static string? ProblemOf(Verdict verdict) => verdict.IsOk ? null : verdict.Message ?? verdict.Error.ToString();

    private static void ThrowIf(string? problem)
    {
        if (problem is not null)
        {
            throw new InvalidOperationException(problem);
        }
    }

    private void WarnOfGap(int partition, Offset first, Offset last) =>
        Warn($"The store does not have offsets {first} to {last} of partition {partition}.");

    private void Warn(string warning) => Update(old => old with { Warnings = [.. old.Warnings.Append(warning).Take(MaxWarnings)] });

    private void Update(Func<TopicRestoreStatus, TopicRestoreStatus> change) => ImmutableInterlocked.Update(ref status, change);

    private sealed record StoredCopy(int Partition, RemoteSegment Segment, Offset LogStart, long MaxProducerId);
}
