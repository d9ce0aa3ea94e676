using ActorBroker.Client;
using ActorBroker.Connect.State;
using ActorBroker.Http;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Store;

/// <summary>The store of a distributed worker. It opens no client until the config topic exists.</summary>
internal sealed class TopicWorkerStore(ServiceContext context, string workerId, ILogger logger)
    : WorkerStore(new StatusBoard(workerId, isShared: true)), IAsyncDisposable
{
    private const int MaxBackoffMs = 250;
    private const int StatusIntervalMs = 50;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly WorkerTopics topics = new(context);
    private readonly SemaphoreSlim writing = new(1);
    private readonly ChangeSignal needed = new();
    private readonly string configTopic = context.Options.Connect.ConfigTopic;
    private readonly TaskCompletionSource<TopicFollower> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private KafkaProducer? producer;
    private ConfigState replayed = new();
    private volatile string? unconfirmedWrite;
    private volatile string? blocker;

    public override bool IsActive => opened.Task.IsCompleted && blocker is null;

    public override string? Problem => blocker ?? topics.Find(configTopic) switch
    {
        { Leader: < 0 } => $"{configTopic} has no leader",
        not null when !context.Node.Gateway!.ReachesAllNodes =>
            "some brokers accept no requests from services; set cluster.cookie or cluster.tls on all nodes, and finish any upgrade",
        _ => null,
    };

    public override async Task<ConfigState> ReadAsync(CancellationToken cancellation)
    {
        if (opened.Task.IsCompleted || topics.Find(configTopic) is not null)
        {
            var configs = await OpenAsync(cancellation).ConfigureAwait(false);
            await configs.CatchUpAsync(cancellation).ConfigureAwait(false);
        }

        return State;
    }

    public override async Task WriteAsync(Func<ConfigState, ConfigRecord[]> decide, CancellationToken cancellation)
    {
        await writing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var state = await ReadAsync(cancellation).ConfigureAwait(false);
            while (decide(state) is [_, ..] records && !await TryWriteAsync(records, state.Position, cancellation).ConfigureAwait(false))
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
    public async Task RunAsync(CancellationToken stopping)
    {
        for (var request = needed.Next; topics.Find(configTopic) is null; request = needed.Next)
        {
            await request.WaitAsync(CheckInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopping.ThrowIfCancellationRequested();
        }

        var found = await topics.CreateAsync(stopping).ConfigureAwait(false);
        var configs = new TopicFollower(context, configTopic, found.Configs);
        var statuses = new TopicFollower(context, context.Options.Connect.StatusTopic, found.Statuses);
        await Task.WhenAny(
            configs.RunAsync(Replay, position => Publish(replayed = replayed with { Position = position }), stopping),
            statuses.RunAsync(record => Statuses.Replay(record.KeyText ?? "", record.ValueText), static _ => { }, stopping),
            WatchAsync(configs, statuses, stopping),
            WriteStatusesAsync(stopping)).Unwrap().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (producer is not null)
        {
            // A lost final status is harmless: the units of a worker that is not live count as unassigned.
            await CloseAsync(producer).WaitAsync(CheckInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task CloseAsync(KafkaProducer closing)
        {
            await FlushStatusesAsync(CancellationToken.None).ConfigureAwait(false);
            await closing.DisposeAsync().ConfigureAwait(false);
        }
    }

    private Task<TopicFollower> OpenAsync(CancellationToken cancellation)
    {
        needed.Raise();
        return opened.Task.WaitAsync(cancellation);
    }

    private void Replay(ConsumeResult consumed)
    {
        var (record, writeId) = ConfigAppender.Decode(consumed);
        replayed = replayed.Apply(record, consumed.Offset);
        Interlocked.CompareExchange(ref unconfirmedWrite, null, unconfirmedWrite is { } own && own == writeId ? own : null);
        if (replayed.SkippedOffset == consumed.Offset)
        {
            HerderTrace.Skipped(logger, consumed.Offset, configTopic);
        }
    }

    /// <summary>Repeats an append until some batch has the position. The write id then shows whether it is this one.</summary>
    private async Task<bool> TryWriteAsync(ConfigRecord[] records, long position, CancellationToken cancellation)
    {
        if (!opened.Task.IsCompleted)
        {
            await topics.CreateAsync(cancellation).ConfigureAwait(false);
        }

        var configs = await OpenAsync(cancellation).ConfigureAwait(false);
        if (blocker is { } reason)
        {
            throw new HttpProblem(409, "WORKER_BLOCKED", $"Connectors cannot be changed: {reason}.");
        }

        var batch = ConfigAppender.Encode(records, unconfirmedWrite = Guid.NewGuid().ToString("N"));
        for (var backoffMs = 0; State.Position == position; backoffMs = Math.Clamp(backoffMs * 2, 5, MaxBackoffMs))
        {
            await Task.Delay(backoffMs, cancellation).ConfigureAwait(false);
            await ConfigAppender.TryAppendAsync(context, configs.TopicId, position, batch, cancellation).ConfigureAwait(false);
            await configs.CatchUpAsync(cancellation).ConfigureAwait(false);
        }

        return unconfirmedWrite is null;
    }

    /// <summary>Opens the store, and keeps it inactive while its topics are unsafe or belong to running Java workers.</summary>
    private async Task WatchAsync(TopicFollower configs, TopicFollower statuses, CancellationToken stopping)
    {
        await Task.WhenAll(configs.CatchUpAsync(stopping), statuses.CatchUpAsync(stopping)).ConfigureAwait(false);
        StartPosition = State.Position;
        Statuses.ReleaseStale();
        while (true)
        {
            var foreign = State.ForeignOffset;
            var reason = await topics.FindProblemAsync(stopping).ConfigureAwait(false)
                ?? (foreign < 0 ? null : await FindJavaWorkersAsync(stopping).ConfigureAwait(false));
            if (reason is not null && reason != blocker)
            {
                HerderTrace.Blocked(logger, reason);
            }

            blocker = reason;
            opened.TrySetResult(configs);
            Changed.Raise();
            await (reason is null
                ? Changed.UntilAsync(() => State.ForeignOffset != foreign, stopping)
                : Task.Delay(CheckInterval, stopping))
                .ConfigureAwait(false);
        }
    }

    private async Task<string?> FindJavaWorkersAsync(CancellationToken cancellation)
    {
        var group = context.Options.Connect.GroupId;
        return (await context.Self.Admin.DescribeGroupsAsync([group], cancellation).ConfigureAwait(false))[0].Members.Count > 0
            ? $"Java workers are still members of the group {group}; stop them to move their connectors here"
            : null;
    }

    private async Task WriteStatusesAsync(CancellationToken stopping)
    {
        producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = WorkerTopics.ClientId,
            AllowAutoCreateTopics = false,
            PushMetrics = false,
            RequestTimeoutMs = WorkerTopics.RequestTimeoutMs,
            DeliveryTimeoutMs = 2 * WorkerTopics.RequestTimeoutMs,
            MaxBlockMs = WorkerTopics.RequestTimeoutMs,
        });
        while (true)
        {
            await Statuses.Changed.UntilAsync(() => Statuses.GetUnwritten().Length > 0, stopping).ConfigureAwait(false);
            var isWritten = await FlushStatusesAsync(stopping).ConfigureAwait(false);
            await Task.Delay(isWritten ? StatusIntervalMs : WorkerTopics.RequestTimeoutMs, stopping).ConfigureAwait(false);
        }
    }

    private async Task<bool> FlushStatusesAsync(CancellationToken cancellation)
    {
        var topic = context.Options.Connect.StatusTopic;
        try
        {
            await Task.WhenAll(Statuses.GetUnwritten().Select(async status =>
            {
                await producer!.ProduceAsync(new(topic, status.Key, status.Value), cancellation).ConfigureAwait(false);
                Statuses.MarkWritten(status.Key, status.Value);
            })).ConfigureAwait(false);
            return true;
        }
        catch (KafkaException error)
        {
            HerderTrace.StatusFailed(logger, topic, error.Message);
            return false;
        }
    }
}
