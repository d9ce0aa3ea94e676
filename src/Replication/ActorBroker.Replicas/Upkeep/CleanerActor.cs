using ActorBroker.Engine;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Files;
using Akka.Actor;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>
/// Compacts logs, one at a time, the dirtiest first: the log's replica begins the job and puts its result in place, the work itself runs on a
/// thread of its own. A log with a batch that cannot be read is left alone from then on, and said so.
/// Supervision: restarted; a job that ran is abandoned with its files.
/// </summary>
#pragma warning disable CA1001 // An actor ends with PostStop, which disposes what it owns.
public sealed class CleanerActor : HandlerActor
#pragma warning restore CA1001
{
    private readonly Func<CleanerOptions> options;
    private readonly PartitionChangeFeed.Subscription changes;
    private readonly BandwidthLimit bandwidth;
    private readonly StorageMetrics metrics;
    private readonly TimeProvider time;
    private readonly CancellationTokenSource stopping = new();
    private readonly WorkerThread worker = new("log-cleaner");

    /// <summary>The next look; null while a log is compacted.</summary>
    private ICancelable? next;

    /// <param name="options">Asked for before each compaction: they may be changed at run time.</param>
    public CleanerActor(Func<CleanerOptions> options, LocalPartitions partitions, StorageMetrics metrics, TimeProvider time)
    {
        this.options = options;
        changes = partitions.Changes.Subscribe();
        this.metrics = metrics;
        this.time = time;
        bandwidth = new BandwidthLimit(() => options().MaxBytesPerSecond is > 0 and var rate ? rate : double.PositiveInfinity);
        Receive<Look>(_ => OnLook());
        Receive<OptionsChanged>(_ => OnOptionsChanged());
        Receive<Begun>(OnBegun);
        Receive<Ran>(OnRan);
        Receive<Ended>(OnEnded);
    }

    protected override void PreStart() => LookLater();

    protected override void PostStop()
    {
        changes.Dispose();
        next?.Cancel();
        stopping.Cancel();
        stopping.Dispose();
        worker.Dispose();
    }

    /// <summary>The pause may be shorter now.</summary>
    private void OnOptionsChanged()
    {
        if (next is not null)
        {
            LookLater();
        }
    }

    private void OnLook()
    {
        next = null;
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        Partition? dirtiest = null;
        var most = -1.0;
        foreach (var partition in changes.Take())
        {
            if (partition.Log is not { Config.Compacts: true, Compaction.HasDirtySegments: true } log)
            {
                continue;
            }

            // Compaction lags and holds end without a change to the partition.
            changes.Revisit(partition);
            if (log.Compaction.IsWanted(log.Config, now, out var estimate, partition.CleanableEnd))
            {
                var dirt = estimate.IsOverdue ? 1 + estimate.DirtyRatio : estimate.DirtyRatio;
                (dirtiest, most) = dirt > most ? (partition, dirt) : (dirtiest, most);
            }
        }

        if (dirtiest is null)
        {
            LookLater();
        }
        else
        {
            var limits = new CompactionLimits { OffsetMapBytes = options().OffsetMapBytes, Bandwidth = bandwidth };
            dirtiest.Ask(new BeginCompaction(limits)).PipeTo(Self, success: job => new Begun(dirtiest, job));
        }
    }

    private void OnBegun(Begun begun)
    {
        if (begun.Job is not { } job)
        {
            LookLater();
            return;
        }

        var partition = begun.Partition;
        var cancellation = stopping.Token;
        Task.Factory.StartNew(() => Run(job, partition, cancellation), CancellationToken.None, TaskCreationOptions.HideScheduler, worker).PipeTo(Self);
    }

    private static Ran Run(CompactionJob job, Partition partition, CancellationToken cancellation)
    {
        try
        {
            job.Run(cancellation);
            return new Ran(job, partition, null);
        }
        catch (Exception error) when (error is UncleanableLogException or IOException or OperationCanceledException)
        {
            return new Ran(job, partition, error);
        }
    }

    private void OnRan(Ran ran)
    {
        if (ran.Error is not null and not OperationCanceledException)
        {
            metrics.CompactionFailed();
            ReplicaTrace.CompactionFailed(ActorLogger.Of(Context), ran.Error, ran.Job.Log.Partition, ran.Error.Message);
        }

        if (ran.Job.DamagedOffset is { } damaged)
        {
            ran.Partition.ReportDamage(damaged);
        }

        ran.Partition.Ask(new EndCompaction(ran.Job, ran.Error)).PipeTo(Self, success: static result => new Ended(result));
    }

    private void OnEnded(Ended ended)
    {
        if (ended.Result is { } result)
        {
            metrics.Compacted(result);
        }

        OnLook();
    }

    private void LookLater()
    {
        next?.Cancel();
        next = time.TellAfter(Context, TimeSpan.FromMilliseconds(options().BackoffMs), Look.Instance);
    }

    /// <summary>Told when its options may have changed.</summary>
    public sealed record OptionsChanged
    {
        public static OptionsChanged Instance { get; } = new();
    }

    /// <param name="Job">Null when there is nothing to compact any more.</param>
    private sealed record Begun(Partition Partition, CompactionJob? Job);

    private sealed record Ran(CompactionJob Job, Partition Partition, Exception? Error);

    /// <param name="Result">Null when nothing was put in place.</param>
    private sealed record Ended(CompactionResult? Result);

    private sealed record Look
    {
        public static Look Instance { get; } = new();
    }
}
