using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Tiering.Format;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Restoring;

/// <summary>
/// Appends the transaction markers that a tiered log lost in a restore or with a disk. Consumers do not need them, because a segment's
/// manifest lists its aborted transactions. A mirror or a backup has only the batches, and would see transactions that never end.
/// </summary>
internal sealed class MarkerRepair(TieringContext context)
{
    private const int ReadBytes = 1 << 20;

    /// <summary>A restore waits for the repair, so it starts sooner than the other tasks.</summary>
    private const int MaxIntervalMs = 1_000;

    /// <summary>The time that a coordinator may take to notice a transaction's timeout.</summary>
    private const int TimeoutSlackMs = 60_000;

    private readonly HashSet<(Partition Replica, LeaderEpoch Epoch)> finished = [];

    /// <summary>Checks each partition that this node leads, once in each leader epoch.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var limits = new ParallelOptions { MaxDegreeOfParallelism = context.Options.MaxConcurrentCopies, CancellationToken = cancellation };
        for (var failures = 0; ;)
        {
            finished.RemoveWhere(static entry => !entry.Replica.IsServing || entry.Replica.LeaderEpoch != entry.Epoch);
            var hasFailed = false;
            await Parallel.ForEachAsync(LedPartitions().Except(finished).ToList(), limits, async (entry, token) =>
            {
                try
                {
                    if (await TryRepairAsync(entry.Replica, entry.Epoch, token).ConfigureAwait(false))
                    {
                        lock (finished)
                        {
                            finished.Add(entry);
                        }
                    }
                }
                catch (Exception error) when (error is IOException or ObjectStoreException)
                {
                    hasFailed = true;
                    if (int.IsPow2(failures + 1))
                    {
                        RemoteStoreTrace.MarkerRepairFailed(context.Log, entry.Replica.Id, error.Message);
                    }
                }
            }).ConfigureAwait(false);
            failures = hasFailed ? failures + 1 : 0;
            var interval = TimeSpan.FromMilliseconds(Math.Min(MaxIntervalMs, context.Options.TaskIntervalMs));
            await Task.Delay(hasFailed ? context.Backoff(failures) : interval, context.Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>A mirror's markers come from its source.</summary>
    private IEnumerable<(Partition Replica, LeaderEpoch Epoch)> LedPartitions() =>
        from topic in context.Cluster.Image.RemoteTopics.Values
        from log in topic.Partitions
        let replica = context.Partitions.Find(new TopicIdPartition(topic.Id, log.Key))
        where replica is { IsServing: true, MirrorLink: null }
        select (replica, replica.LeaderEpoch);

    /// <returns>False if the log is not ready.</returns>
    private async Task<bool> TryRepairAsync(Partition replica, LeaderEpoch epoch, CancellationToken cancellation)
    {
        var (catalog, topic) = (replica.RemoteLog, new TopicKey(replica.RemoteName, replica.TopicId));
        if (replica.Log?.View is not { } view || view.LastStableOffset < catalog.EndOffset)
        {
            return false;
        }

        var end = catalog.EndOffset;
        var localEpoch = view.LocalStartOffset < end ? LeaderEpoch.Unknown
            : end == view.LogEndOffset ? epoch : view.LeaderEpochs.EpochOf(end);
        var seams = MarkerRules.FindSeams(
            [.. catalog.Finished], localEpoch, context.Live().Transactions.MaxTimeoutMs + (long)TimeoutSlackMs);
        if (seams.Count > 0)
        {
            var checkedEnd = await context.Archive.ReadMarkedEndAsync(topic, replica.Id.Partition, cancellation).ConfigureAwait(false);
            seams.RemoveAll(seam => seam.Offset <= checkedEnd);
        }

        if (seams.Count > 0)
        {
            var scan = await ScanAsync(replica, seams, cancellation).ConfigureAwait(false);
            await AppendMarkersAsync(replica, epoch, [.. scan.OpenBelow(seams[^1].Offset)], cancellation).ConfigureAwait(false);
            await context.Archive.WriteMarkedEndAsync(topic, replica.Id.Partition, seams[^1].Offset, cancellation).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Reads up to each seam, and on until the transactions that are open there have ended or the log has.</summary>
    private static async Task<TransactionScan> ScanAsync(Partition replica, List<LogSeam> seams, CancellationToken cancellation)
    {
        var scan = new TransactionScan();
        var end = replica.Log?.View.LastStableOffset ?? throw new IOException("The replica has closed.");
        foreach (var seam in seams)
        {
            scan.SkipTo(seam.SearchFrom);
            while (scan.Position < end && (scan.Position < seam.Offset || scan.OpenBelow(seam.Offset).Any()))
            {
                cancellation.ThrowIfCancellationRequested();
                scan.SkipTo(replica.Log?.View.LogStartOffset ?? Offset.Zero);
                var from = scan.Position;
                var read = await replica.ReadAsync(from, ReadBytes, ReadIsolation.Committed, cancellation).ConfigureAwait(false);
                try
                {
                    ThrowIfFailed(read.Error, $"read offset {from}");
                    scan.Add(read.Records.ToArray(), read.Aborted ?? []);
                }
                finally
                {
                    read.Records.Release();
                }

                scan.SkipTo(scan.Position == from ? end : from);
            }
        }

        return scan;
    }

    private async Task AppendMarkersAsync(
        Partition replica, LeaderEpoch epoch, List<UnmarkedTransaction> transactions, CancellationToken cancellation)
    {
        // A producer that the leader knows has written since, so a marker could end its current transaction.
        var known = await replica.DescribeProducersAsync().WaitAsync(cancellation).ConfigureAwait(false);
        ThrowIfFailed(known.Error, "list the producers");
        foreach (var transaction in transactions.ExceptBy(known.Producers.Select(static one => one.Id), static one => one.Producer))
        {
            var append = new RecoveredMarker(transaction, epoch, context.Clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds());
            replica.Append(append);
            ThrowIfFailed(await append.Done.WaitAsync(cancellation).ConfigureAwait(false), "append a marker");
            RemoteStoreTrace.MarkerRestored(context.Log, transaction.IsAborted ? "abort" : "commit", transaction.FirstOffset, replica.Id);
        }
    }

    private static void ThrowIfFailed(ReplicaError error, string action)
    {
        if (error != ReplicaError.None)
        {
            throw new IOException($"Failed to {action}: {error}.");
        }
    }

    private sealed class RecoveredMarker : Append
    {
        private readonly TaskCompletionSource<ReplicaError> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public RecoveredMarker(UnmarkedTransaction transaction, LeaderEpoch epoch, long nowMs)
        {
            Batches = new TransactionMarker(IsCommit: !transaction.IsAborted, CoordinatorEpoch: 0)
                .ToBatch(transaction.Producer.Value, transaction.Epoch.Value, nowMs);
            (Acks, FromClient, ExpectedEpoch) = (RequiredAcks.All, false, epoch);
        }

        public Task<ReplicaError> Done => done.Task;

        public override void Complete(in AppendOutcome outcome) => done.SetResult(outcome.Error);
    }
}
