using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Backup.Restoring;

/// <summary>Loads the saved batches at their own offsets, into mirrors that only a restore can write to.</summary>
/// <param name="includesDeleted">See <see cref="RestoreRequest.IncludesDeleted"/>.</param>
internal sealed class PreservingRestore(BatchClient client, ITransferProgress progress, bool includesDeleted) : IRecordRestore
{
    private const int TopicsPerRequest = 50;
    private const string StartOver = "Run 'actorbroker restore --abandon', and then restore again.";

    private readonly RestoreClient restores = new(client);

    public async Task CheckAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation)
    {
        foreach (var topic in topics)
        {
            if (topic.Progress is not { } state)
            {
                continue;
            }

            var ends = topic.Logs.Select(static log => log.EndOffset);
            if (state.Source != topic.Fingerprint(includesDeleted)
                || (state.IsLoading && topic.Existing!.Ends.Zip(ends).Any(static end => end.First > end.Second)))
            {
                throw new BackupException(state.IsWritable
                    ? $"Topic {topic.Name} already exists and has been written to. Delete it, or skip it with --exclude."
                    : $"Topic {topic.Name} is being restored from another backup, or with other options. {StartOver}");
            }

            if (state.IsWritable && !state.EndOffsets.SequenceEqual(ends))
            {
                throw new BackupException(
                    $"Topic {topic.Name} was restored from another run of the backup. Resume with that run, or delete the topic.");
            }

            await (state.IsLoading ? RequireOwnRecordsAsync(topic, cancellation) : Task.CompletedTask);
        }
    }

    public bool IsTemporary(string setting) => false;

    public async Task LoadAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation)
    {
        // The services become dormant before any of their input exists.
        var ids = topics.Where(static topic => topic.Progress is not null)
            .ToDictionary(static topic => topic.Name, static topic => topic.Progress!.Id);
        var isLater = topics.Where(static topic => topic.Progress is null).ToLookup(static topic => !topic.IsServiceState);
        foreach (var chunk in isLater[false].Chunk(TopicsPerRequest).Concat(isLater[true].Chunk(TopicsPerRequest)))
        {
            foreach (var begun in await restores.ChangeAsync(BackupAction.Begin, new([.. chunk.Select(Describe)]), cancellation))
            {
                ids[begun.Name] = begun.Id;
            }
        }

        var loads = topics.SelectMany(topic => topic.Partitions.Select(partition =>
            (Topic: topic, Load: new PartitionUpload(client, partition, ids[topic.Name], topic.Logs[partition.Partition])))).ToList();
        await progress.RunAsync(
            ("Preparing", 0, "partitions"), loads.Where(static one => one.Topic.Progress is null),
            (one, token) => RequireEmptyAsync(one.Topic, one.Load, token), cancellation);
        await ConfigureAsync(topics, cancellation);
        await progress.RunAsync(
            ("Restoring", topics.SelectMany(static topic => topic.Logs).Sum(static log => log.Bytes), "bytes"), loads,
            (one, token) => one.Load.RunAsync(progress.Advance, token), cancellation);
        await RequireEndsAsync(topics, cancellation);
    }

    public long Translate(TopicPartition partition, SavedGroupOffset offset) => offset.Offset;

    public async Task FinishAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation)
    {
        var highest = topics.SelectMany(static topic => topic.Logs).Select(static log => log.Tally.HighestProducerId).Append(-1).Max();
        foreach (var chunk in topics.Where(static topic => topic.Link is null).Chunk(TopicsPerRequest))
        {
            await restores.ChangeAsync(BackupAction.Finish, new([.. chunk.Select(Describe)], highest), cancellation);
        }

        foreach (var mirrors in topics.Where(static topic => topic.Link is not null).GroupBy(static topic => topic.Link!))
        {
            await LinkRestore.WriteAsync(client, mirrors.Key, mirrors.Select(static topic => topic.Name), cancellation);
        }
    }

    private TopicToRestore Describe(TopicRestore topic) => new(
        topic.Name, topic.Fingerprint(includesDeleted), topic.Saved.TopicId, topic.Logs.Count, (short)topic.ReplicationFactor,
        topic.Settings);

    /// <summary>A client can write to a topic between the plan and the moment at which the restore takes it over.</summary>
    private async ValueTask RequireEmptyAsync(TopicRestore topic, PartitionUpload load, CancellationToken cancellation)
    {
        if (await load.ReadEndAsync(cancellation) > 0)
        {
            await restores.ChangeAsync(BackupAction.Finish, new([Describe(topic)]), cancellation);
            throw new BackupException(
                $"Topic {topic.Name} was written to while the restore started. Stop its producers, delete it, and run the "
                    + "same command again.");
        }
    }

    /// <summary>The interrupted run may have ended before <see cref="RequireEmptyAsync"/>. A client's records would come first.</summary>
    private async Task RequireOwnRecordsAsync(TopicRestore topic, CancellationToken cancellation)
    {
        var starts = await client.OffsetsAsync(topic.Partitions, OffsetSpec.Earliest, cancellation);
        foreach (var (partition, log) in topic.Partitions.Zip(topic.Logs).Where(one => starts[one.First] < one.Second.LoadedOffset))
        {
            var (batches, _) = await client.FetchAsync(partition, topic.Progress!.Id, starts[partition], cancellation);
            if (RecordBatchView.TryRead(batches.Span, out var first, out _) && first.RecordCount > 0
                && !await log.HasAsync(first.BaseOffset, first.Crc, cancellation))
            {
                throw new BackupException(
                    $"{partition} has records that a client wrote before the restore started. Copy them if you need them. {StartOver}");
            }
        }
    }

    /// <summary>A topic that was taken over still has its own settings.</summary>
    private Task<bool> ConfigureAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation) => client.Cluster.RetryAsync(
        async token =>
        {
            var changes = topics.Where(static topic => topic.Settings.Count > 0).ToDictionary(
                static topic => ConfigResource.Topic(topic.Name),
                static IReadOnlyList<ConfigChange> (topic) => TopicRestore.ToChanges(topic.Settings));
            foreach (var result in await client.Admin.AlterConfigsAsync(changes, cancellation: token))
            {
                KafkaException.ThrowIf(result.Error, $"Failed to configure topic {result.Item.Name}. {result.Message}");
            }

            return true;
        },
        cancellation);

    /// <summary>An unclean election can remove batches that were acknowledged. A new leader's high watermark only trails briefly.</summary>
    private Task<bool> RequireEndsAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation) => client.Cluster.RetryAsync(
        async token =>
        {
            var ends = await client.OffsetsAsync(topics.SelectMany(static topic => topic.Partitions), OffsetSpec.Latest, token);
            foreach (var (partition, log) in topics.SelectMany(static topic => topic.Partitions.Zip(topic.Logs)))
            {
                if (ends[partition] != log.EndOffset)
                {
                    throw new KafkaException(
                        ErrorCode.RequestTimedOut, $"{partition} ends at offset {ends[partition]}, not {log.EndOffset}.");
                }
            }

            return true;
        },
        cancellation);
}
