using ActorBroker.Connect.State;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Store;

/// <summary>The store of a distributed worker. It creates its topics at the first write.</summary>
internal sealed class TopicWorkerStore : WorkerStore, IAsyncDisposable
{
    private const int MaxBatchBytes = 8 << 20;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ServiceContext context;
    private readonly ILogger logger;
    private readonly StatusTopic statuses;
    private readonly SemaphoreSlim writing = new(1);
    private readonly TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Outlasts the service's token, because stopping tasks need their leases to flush.</summary>
    private readonly CancellationTokenSource closing = new();
    private volatile string? blocker;
    private long reportedOffset = -1;

    public TopicWorkerStore(ServiceContext context, string workerId, ILogger logger)
        : base(new StatusBoard(workerId, isShared: true))
    {
        (this.context, this.logger, statuses) = (context, logger, new(context, Statuses, logger));
        var options = new StateTopicOptions(context.Options.Connect.ConfigTopic, WorkerPeers.ClientId)
        {
            Replicas = context.Options.Connect.ReplicationFactor,
            MaxBatchBytes = MaxBatchBytes,
            SizeHint = "It includes the settings of all tasks, so lower tasks.max.",
            ReadsCommitted = true,
            ForwardAsync = (node, batch, cancellation) => WorkerPeers.AppendAsync(context, node, batch, cancellation),
        };
        Configs = new(context, options, State, Edit) { OnRead = (_, next, _) => Publish(next) };
        Leases = context.Options.Cluster.IsClustered ? new(this, context.NodeId, context.Time) : null;
    }

    public StateTopic<ConfigState> Configs { get; }

    public override bool IsActive => opened.Task.IsCompleted && blocker is null;

    public override string? Problem => blocker ?? Configs.Locate() switch
    {
        { Leader: < 0 } => $"{Configs.Name} has no leader",
        not null when !context.Node.Gateway!.ReachesAllNodes =>
            "some brokers accept no requests from services; set cluster.cookie or cluster.tls on all nodes, and finish any upgrade",
        _ => null,
    };

    public override async Task<ConfigState> ReadAsync(CancellationToken cancellation)
    {
        if ((await Configs.ReadAsync(cancellation).ConfigureAwait(false)).Term != default)
        {
            await opened.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }

        return State;
    }

    public override async Task WriteAsync(Func<ConfigState, ConfigRecord[]> decide, CancellationToken cancellation)
    {
        await writing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var state = await ReadAsync(cancellation).ConfigureAwait(false);
            while (decide(state) is [_, ..] records && !await TryWriteAsync(state, records, cancellation).ConfigureAwait(false))
            {
                state = State;
            }
        }
        finally
        {
            writing.Release();
        }
    }

    /// <summary>Follows the topics until it is canceled or fails.</summary>
    public Task RunAsync(CancellationToken stopping) => Task.WhenAny(
        Configs.RunAsync(closing.Token), Configs.FailWhenDeletedAsync(stopping), OpenAsync(stopping)).Unwrap();

    public async ValueTask DisposeAsync()
    {
        await closing.CancelAsync().ConfigureAwait(false);
        await statuses.DisposeAsync().ConfigureAwait(false);
        Configs.Dispose();
    }

    private StateEditor<ConfigState> Edit(ConfigState state) => new(
        record =>
        {
            state = state.Apply(ConfigRecord.Decode(record).Decrypt(context.Node.Keys), record.Offset);
            if (state.SkippedOffset > reportedOffset)
            {
                HerderTrace.Skipped(logger, reportedOffset = state.SkippedOffset, Configs.Name);
            }
        },
        (position, _) => state with { Position = position });

    private async Task CreateTopicsAsync(CancellationToken cancellation)
    {
        var options = context.Options.Connect;
        var configs = ServiceTopics.Compacted.Append(new("unclean.leader.election.enable", "false"));
        await context.CreateTopicAsync(options.OffsetTopic, options.OffsetPartitions, options.ReplicationFactor, configs, cancellation)
            .ConfigureAwait(false);
        await context.CreateTopicAsync(options.StatusTopic, options.StatusPartitions, options.ReplicationFactor, configs, cancellation)
            .ConfigureAwait(false);

        // The config topic comes last, because it activates the other nodes.
        await Configs.CreateAsync(cancellation).ConfigureAwait(false);
    }

    private async Task<bool> TryWriteAsync(ConfigState basis, ConfigRecord[] records, CancellationToken cancellation)
    {
        if (!opened.Task.IsCompleted)
        {
            await CreateTopicsAsync(cancellation).ConfigureAwait(false);
            await ReadAsync(cancellation).ConfigureAwait(false);
        }

        var (writeId, nowMs) = (Guid.NewGuid(), context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var keys = context.Node.Keys;
        return blocker is { } reason
            ? throw new ServiceException(409, "WORKER_BLOCKED", $"Connectors cannot be changed: {reason}.")
            : await Configs.TryAppendAsync(basis, [.. records.Select(record => record.Encrypt(keys).Encode(writeId, nowMs))], cancellation)
                .ConfigureAwait(false);
    }

    private async Task OpenAsync(CancellationToken stopping)
    {
        await Changed.UntilAsync(() => State.Term != default, stopping).ConfigureAwait(false);
        StartPosition = State.Position;
        await CreateTopicsAsync(stopping).ConfigureAwait(false);
        var renewing = Leases?.RunAsync(closing.Token) ?? Task.Delay(Timeout.InfiniteTimeSpan, context.Time, stopping);
        await Task.WhenAny(statuses.RunAsync(stopping), WatchAsync(stopping), renewing).Unwrap().ConfigureAwait(false);
    }

    /// <summary>Opens the store, and keeps it inactive while its topics are unsafe or belong to running Java workers.</summary>
    private async Task WatchAsync(CancellationToken stopping)
    {
        await statuses.Loaded.WaitAsync(stopping).ConfigureAwait(false);
        Statuses.ReleaseStale();
        while (true)
        {
            var foreign = State.ForeignOffset;
            var reason = await FindUnsafeTopicAsync(stopping).ConfigureAwait(false)
                ?? (foreign < 0 ? null : await FindJavaWorkersAsync(stopping).ConfigureAwait(false));
            if (reason is not null && reason != blocker)
            {
                HerderTrace.Blocked(logger, reason);
            }

            blocker = reason;
            opened.TrySetResult();
            Changed.Raise();
            await (reason is null
                ? Changed.UntilAsync(() => State.ForeignOffset != foreign, stopping)
                : Task.Delay(CheckInterval, context.Time, stopping))
                .ConfigureAwait(false);
        }
    }

    private async Task<string?> FindUnsafeTopicAsync(CancellationToken cancellation)
    {
        if (Configs.Locate() is { PartitionCount: > 1 })
        {
            return $"{Configs.Name} has more than one partition; set connect.config-topic to a topic with one partition";
        }

        foreach (var topic in (string[])[Configs.Name, context.Options.Connect.OffsetTopic, context.Options.Connect.StatusTopic])
        {
            if (await context.VerifyTopicAsync(topic, ServiceTopics.Compacted, cancellation).ConfigureAwait(false) is { } missing)
            {
                return $"retention can delete records from {topic}; set {missing} on it";
            }
        }

        return null;
    }

    private async Task<string?> FindJavaWorkersAsync(CancellationToken cancellation)
    {
        var group = context.Options.Connect.GroupId;
        return (await context.Self.Admin.DescribeGroupsAsync([group], cancellation).ConfigureAwait(false))[0].Members.Count > 0
            ? $"Java workers are still members of the group {group}; stop them to move their connectors here"
            : null;
    }
}
