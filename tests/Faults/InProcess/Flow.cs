using System.Diagnostics;
using ActorBroker.FaultHarness;

namespace ActorBroker.Guarantees;

/// <summary>The error with which a reader says that it cannot continue at its position.</summary>
internal sealed class ReaderStoppedException(string reason) : Exception(reason);

[Flags]
internal enum FlowRoles
{
    Reader = 1,
    Writer = 2,

    /// <summary>A service owns the log, so no event may cost a message.</summary>
    Store = Reader | Writer,
}

/// <summary>
/// The adapter of one reader, writer or store. By default, a Kafka producer writes its topic and a Kafka consumer reads it; an adapter
/// replaces one side or both. Calls must not overlap.
/// </summary>
/// <param name="name">The name of its topic, queue, group or connector.</param>
/// <param name="services">The services that it exercises.</param>
internal abstract class Flow(string name, string title, FlowRoles roles, params string[] services)
{
    public const int Burst = 4;

    public static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(40);
    protected static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    protected static readonly Promise InOrder = new() { Order = Order.Acknowledged };
    protected static readonly Promise OnceInOrder = Promise.ExactlyOnce with { Order = Order.Acknowledged };
    protected static readonly Promise QueueOrder = InOrder with { FlagsRepeats = true, Requeues = true };

    /// <summary>A loss shows only at the deadline, so a run that expects one can shorten it.</summary>
    private static readonly TimeSpan Deadline =
        int.TryParse(Environment.GetEnvironmentVariable("MATRIX_DEADLINE"), out var seconds) ? new(0, 0, seconds) : Eventually.Deadline;

    private readonly Dictionary<string, (object Client, Func<Task> Close)> clients = [];
    private Recorder? recorder;
    private bool isPaused;
    private string? lastError;

    public string Name => name;

    public string Title => title;

    public FlowRoles Roles => roles;

    public string[] Services => services;

    public Recorder Recorder => LazyInitializer.EnsureInitialized(ref recorder, () => new(Promise));

    /// <summary>Gets the topics that a message passes, in that order.</summary>
    public virtual string[] Topics => [name];

    /// <summary>Gets whether an acknowledgement promises a sync on a single node.</summary>
    public virtual bool IsSynced => roles == FlowRoles.Store;

    /// <summary>Gets whether the reader gets its messages even after their records have been deleted.</summary>
    public virtual bool OwnsMessages => roles == FlowRoles.Store;

    /// <summary>Gets or sets the topic's last partition, to which a writer that can choose sends.</summary>
    public int Partition { get; set; }

    /// <summary>Gets or sets the step that the flow could not finish, and why.</summary>
    public string? Stall { get; set; }

    /// <summary>Gets the reason that the reader has given for stopping.</summary>
    public string? StopReason { get; private set; }

    /// <summary>Gets what the part guarantees. By default, a writer stores each message once, and any other part may repeat one.</summary>
    protected virtual Promise Promise => roles == FlowRoles.Writer ? OnceInOrder : InOrder;

    protected Scene Scene { get; private set; } = null!;

    protected Site Site => Scene.Site;

    /// <summary>Gets whether the reader commits to a consumer group in the background.</summary>
    protected virtual bool CommitsLater => false;

    public void Join(Scene scene) => Scene = scene;

    public async Task StartAsync()
    {
        await (roles == FlowRoles.Store ? Task.CompletedTask : Site.CreateTopicAsync(name));
        await RetryAsync("the creation", CreateAsync);
        await SendAsync(Burst);
        await DrainAsync();
        await UntilAsync(() => "no position is stored", async () => !CommitsLater || await HasCommittedAsync());
    }

    public async Task SendAsync(int count)
    {
        for (var sent = 0; sent < count; sent++)
        {
            await RetryAsync("a write", SendOneAsync);
        }
    }

    /// <summary>Returns whether a single attempt was acknowledged.</summary>
    public Task<bool> TrySendAsync() => AttemptAsync(SendOneAsync);

    public async Task WorkAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await TrySendAsync();
            await AttemptAsync(ReadAsync, CancellationToken.None);
            await Task.Delay(Backoff, CancellationToken.None);
        }
    }

    /// <summary>Reads until every acknowledged message has arrived, or the reader has stopped with a reason.</summary>
    /// <param name="audit">Runs after each read.</param>
    /// <exception cref="TimeoutException">Messages are missing. The history shows whether they are lost or only late.</exception>
    public async Task DrainAsync(Action? audit = null)
    {
        try
        {
            await UntilAsync(() => $"{Recorder.Missing.Count} acknowledged messages have not arrived", async () =>
            {
                await AttemptAsync(ReadAsync);
                audit?.Invoke();
                return StopReason is not null || Recorder.Missing is [];
            });
        }
        catch (TimeoutException)
        {
            await OvertakeMissingAsync();
            throw;
        }
    }

    /// <summary>Ends the history, and returns the verdict with its evidence; null if the flow has passed.</summary>
    public string? Judge()
    {
        Recorder.WriteOff(StopReason is null ? [] : Recorder.Missing);
        Recorder.Close(isComplete: Stall is null && !Scene.HasDeletedRecords);
        var promise = Scene.HasSwitched ? Promise with { StoresOnce = false, DeliversOnce = false, FlagsRepeats = false } : Promise;
        var (verdict, anomalies) = Checker.Judge(Recorder.History, Stall is not null, promise);
        var evidence = anomalies.Select(static anomaly => $"{anomaly}").Append(Stall).OfType<string>();
        return verdict == Verdict.Passed ? null : $"{verdict.ToString().ToLowerInvariant()}: {string.Join("; ", evidence)}";
    }

    public async Task PauseAsync()
    {
        isPaused = true;
        await DisconnectAsync();
        await RetryAsync("the pause", cancellation => SetPausedAsync(true, cancellation));
    }

    public async Task ResumeAsync()
    {
        await (isPaused ? RetryAsync("the resume", cancellation => SetPausedAsync(false, cancellation)) : Task.CompletedTask);
        isPaused = false;
    }

    /// <summary>Checks that the backlog is either counted in full or not at all.</summary>
    public Task ProbeAsync(CancellationToken stop) => AttemptAsync(
        async cancellation =>
        {
            if (await CountAsync(cancellation).WaitAsync(cancellation) is { } count && count < Recorder.Missing.Count)
            {
                Recorder.Report($"counted {count} of {Recorder.Missing.Count} acknowledged messages");
            }
        },
        stop);

    public async Task DisconnectAsync()
    {
        List<Func<Task>> open;
        lock (clients)
        {
            open = [.. clients.Values.Select(client => client.Close)];
            clients.Clear();
        }

        await Task.WhenAll(open.Select(Task.Run)).WaitAsync(RequestTimeout / 5).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    protected virtual Task CreateAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Completes when the product has acknowledged the message.</summary>
    protected virtual async Task WriteAsync(string body, CancellationToken cancellation)
    {
        var producer = await UseAsync(() => new KafkaProducer(new() { BootstrapServers = Site.Kafka.BootstrapServers, LingerMs = 0 }));
        await producer.ProduceAsync(new ProducerRecord(name, $"{name}/key", body) { Partition = Partition }, cancellation);
    }

    /// <summary>Records what has arrived, and then acknowledges it.</summary>
    /// <exception cref="ReaderStoppedException">The reader has stopped visibly.</exception>
    protected virtual async Task ReadAsync(CancellationToken cancellation) =>
        Recorder.ReceiveAll(await Site.ReadAllAsync(name, cancellation));

    /// <summary>Pauses or resumes a reader that runs in the cluster.</summary>
    protected virtual Task SetPausedAsync(bool pauses, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Returns the number of stored messages; null if the protocol cannot count them.</summary>
    protected virtual Task<long?> CountAsync(CancellationToken cancellation) => Task.FromResult<long?>(null);

    /// <summary>Returns the open client of a type, or opens one. Any error closes all clients.</summary>
    protected async Task<T> UseAsync<T>(Func<Task<T>> open, Func<T, Task> close, string key = "")
        where T : class
    {
        key += typeof(T).Name;
        lock (clients)
        {
            if (clients.TryGetValue(key, out var known))
            {
                return (T)known.Client;
            }
        }

        var client = await open();
        lock (clients)
        {
            clients[key] = (client, () => close(client));
        }

        return client;
    }

    protected Task<T> UseAsync<T>(Func<T> create, Func<T, Task>? start = null, string key = "")
        where T : class, IAsyncDisposable => UseAsync(
        async () =>
        {
            var client = create();
            await (start?.Invoke(client) ?? Task.CompletedTask);
            return client;
        },
        client => client.DisposeAsync().AsTask(), key);

    private async Task SendOneAsync(CancellationToken cancellation)
    {
        // Most writers cannot choose among several partitions, so each of their messages then gets a separate lane.
        var body = Recorder.Send(roles == FlowRoles.Writer && Partition > 0 ? -Recorder.History.Position : Partition);
        await WriteAsync(body, cancellation);
        Recorder.Acknowledge(body);
    }

    /// <summary>A missing message is lost, and not late, if the reader gets a newer one instead.</summary>
    private async Task OvertakeMissingAsync()
    {
        var missing = Recorder.Missing;
        if (!await TrySendAsync())
        {
            return;
        }

        for (var watch = Stopwatch.StartNew(); watch.Elapsed < 2 * RequestTimeout; await Task.Delay(Backoff))
        {
            await AttemptAsync(ReadAsync);
            if (!Recorder.Missing.Except(missing).Any())
            {
                Recorder.History.Add(new(EntryKind.Drained));
                return;
            }
        }
    }

    private async Task<bool> HasCommittedAsync()
    {
        var groups = (await Site.Admin.ListGroupsAsync()).Where(group => group.ProtocolType != "share");
        var offsets = await Task.WhenAll(groups.Select(group => Site.Admin.ListGroupOffsetsAsync(group.GroupId)));
        return offsets.SelectMany(group => group).Any(offset => offset.Partition.Topic == name && offset.Offset >= Burst);
    }

    private Task RetryAsync(string what, Func<CancellationToken, Task> action) =>
        UntilAsync(() => $"{what} does not succeed", () => AttemptAsync(action));

    private async Task UntilAsync(Func<string> failure, Func<Task<bool>> condition)
    {
        for (var watch = Stopwatch.StartNew(); !await condition(); await Task.Delay(Backoff + (watch.Elapsed / 20)))
        {
            if (watch.Elapsed > Deadline)
            {
                throw new TimeoutException($"{failure()}. The last error: {lastError ?? "none"}");
            }
        }
    }

    private async Task<bool> AttemptAsync(Func<CancellationToken, Task> action, CancellationToken stop = default)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(RequestTimeout);
        try
        {
            await action(timeout.Token);
            return true;
        }
        catch (Exception error)
        {
            StopReason ??= error is ReaderStoppedException && Scene.AllowsStops ? error.Message : null;
            lastError = $"{error.GetType().Name}: {error.Message.ReplaceLineEndings(" ")}";
            Scene.Log.Trace($"{name}: {lastError}");
            await DisconnectAsync();
            return false;
        }
    }
}
