using System.Collections.Immutable;
using System.Net;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Queries;

/// <summary>Runs this node's share of a persistent query as its author, and restarts it after a failure or a replacement.</summary>
/// <param name="checkMemory">Throws if the instance's state, which has just grown, exceeds a limit.</param>
internal sealed class SqlQueryInstance(
    SqlQueryEnvironment environment, string id, DnsEndPoint endpoint, Action<SqlQueryInstance> checkMemory)
{
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    private const int MaxErrors = 10;
    private const int MaxUncommittedBytes = 16 << 20;

    private readonly string group = environment.ApplicationIdOf(id);
    private volatile ImmutableList<SqlQueryError> errors = [];
    private volatile StreamsApplication? application;
    private volatile SqlLogEntry? deployed;
    private long failedRecords;
    private long stateBytes;
    private long restarts;

    /// <summary>The time from which a restarted instance counts as healthy; 0 if it has not failed.</summary>
    private long healthyFromMs;

    public string Id => id;

    public StreamsApplication? Application => application;

    public long FailedRecords => Interlocked.Read(ref failedRecords);

    public long StateBytes => Interlocked.Read(ref stateBytes);

    public long Restarts => Interlocked.Read(ref restarts);

    /// <summary>Gets whether the instance still runs a plan that was replaced or terminated.</summary>
    public bool IsOutdated => deployed is { } entry && !ReferenceEquals(entry, environment.Log.State.Deployments.GetValueOrDefault(id));

    public string State => Environment.TickCount64 < Interlocked.Read(ref healthyFromMs) ? SqlQueryStatus.Failed
        : IsPaused() ? SqlQueryStatus.Paused
        : SqlQueryStatus.Running;

    public SqlQueryStatus Status =>
        new() { Id = id, IsPersistent = true, State = State, FailedRecords = FailedRecords, StateBytes = StateBytes, Errors = errors };

    public async Task RunAsync(CancellationToken stopping)
    {
        var log = environment.Log;
        while (!stopping.IsCancellationRequested && log.State is var state && state.Deployments.TryGetValue(id, out var entry))
        {
            (deployed, errors, healthyFromMs) = (entry, [], 0);
            using var replaced = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var attempts = SuperviseAsync(state.Catalog.Queries[id].Plan, entry, replaced.Token);
            await log.Changed.UntilAsync(() => IsOutdated, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await replaced.CancelAsync();
            await attempts.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static SqlQueryError Describe(Exception failure)
    {
        var cause = failure;
        while (cause is not (null or SqlException) && !(cause is KafkaException known && HttpProblem.StatusOf(known.Error) is 403 or 404))
        {
            cause = cause.InnerException;
        }

        var message = cause?.Message ?? (failure as StreamProcessingException)?.Error.ToString() ?? failure.Message;
        return new(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), SqlProcessingLogWriter.Shorten(message), cause is not null);
    }

    private bool IsPaused() => environment.Log.State.Catalog.Queries.GetValueOrDefault(id) is not { IsPaused: false };

    private async Task SuperviseAsync(SqlQueryPlan plan, SqlLogEntry entry, CancellationToken stopping)
    {
        var (minMs, maxMs) = (environment.Options.RestartBackoffMs, environment.Options.RestartBackoffMaxMs);
        for (var backoffMs = 0L; !stopping.IsCancellationRequested;)
        {
            var startedMs = Environment.TickCount64;
            try
            {
                await RunOnceAsync(plan, entry, stopping);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                var (error, uptimeMs) = (Describe(failure), Environment.TickCount64 - startedMs);
                backoffMs = Math.Min(maxMs, uptimeMs > maxMs ? minMs : Math.Max(backoffMs * 2, minMs));
                errors = [.. errors.Where(earlier => earlier.Message != error.Message).TakeLast(MaxErrors - 1), error];

                // A query that fails in a loop must not look healthy between its failures.
                Interlocked.Exchange(ref healthyFromMs, Environment.TickCount64 + backoffMs + Math.Clamp(2 * uptimeMs, 2000, 10_000));
                Interlocked.Increment(ref restarts);
                SqlServiceTrace.QueryFailed(environment.Logger, id, backoffMs, error.Message);
                await Task.Delay(TimeSpan.FromMilliseconds(backoffMs), stopping);
            }
        }
    }

    private async Task RunOnceAsync(SqlQueryPlan plan, SqlLogEntry entry, CancellationToken stopping)
    {
        await using var author = environment.Context.CreateCaller(entry.Principal, IPAddress.Parse(entry.Address));
        var options = CreateOptions(author, entry);
        var topology = SqlTopology.Build(plan, new(environment.Limits)
        {
            Registry = environment.RegistryOf(author),
            OnError = error => Report(StreamErrorKind.Processing, error, null),
        });
        var groups = environment.Groups;
        await groups.ConfigureAsync(group, entry.Properties.GetValueOrDefault(SqlProperties.Standbys), validateOnly: false, stopping);
        await groups.EvictAsync(group, options.IsExactlyOnce, endpoint.Equals, stopping);
        await groups.SeedAsync(group, entry, stopping);
        await using var running = new StreamsApplication(topology.Topology, options);
        application = running;
        try
        {
            await running.RunAsync(stopping);
        }
        finally
        {
            application = null;
        }
    }

    private StreamsOptions CreateOptions(Caller author, SqlLogEntry entry)
    {
        var options = SqlProperties.ToStreamsOptions(entry.Properties);
        options.ApplicationId = group;
        options.BootstrapServers = author.BootstrapServers;
        options.Connect = author.Connect;
        options.Endpoint = endpoint;
        options.LoggerFactory = new SqlQueryLoggers(environment.Context.Loggers);
        options.Stores = new MemoryStoreEngine(Resize);
        options.StateCleanupDelay = TimeSpan.FromSeconds(30);
        options.MaxUncommittedBytes = Math.Min(MaxUncommittedBytes, environment.Options.MaxQueryMemoryBytes);
        options.ShutdownTimeout = ShutdownTimeout;
        options.IsPaused = () => IsPaused() || IsOutdated;
        options.OnError = Handle;
        return options;
    }

    private void Resize(long changeBytes)
    {
        Interlocked.Add(ref stateBytes, changeBytes);
        if (changeBytes > 0)
        {
            checkMemory(this);
        }
    }

    private StreamErrorAction Handle(StreamError error)
    {
        if (error.Exception is not FormatException)
        {
            return StreamErrorAction.Fail;
        }

        Report(error.Kind, error.Exception, error.Record);
        return StreamErrorAction.Skip;
    }

    private void Report(StreamErrorKind kind, Exception error, ConsumeResult? record)
    {
        Interlocked.Increment(ref failedRecords);
        environment.ProcessingLog.Write(id, kind, error, record);
    }
}
