using System.Diagnostics.Metrics;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Backup.Remote.Scheduling;

/// <summary>
/// Runs the scheduled backups on the leader of the status topic. Every broker follows that topic, for its metrics and its health board.
/// See docs/decisions/0045-backups-in-a-bucket-need-no-lock.md.
/// </summary>
/// <param name="readUsers">Returns the cluster's credentials; null while the node has no metadata.</param>
internal sealed class BackupService(Func<IReadOnlyList<ExportedCredential>?> readUsers) : INodeService
{
    private const string Category = "ActorBroker.Backup";
    private const int MaxPollMs = 1000;
    private const int MaxErrorLength = 2000;

    /// <summary>The time for which the status may be unavailable, as during a start or an election, before that is reported.</summary>
    private const int StatusGraceMs = 30_000;

    private ServiceContext context = null!;
    private StateTopic<BackupStatusLog>? topic;
    private ILogger logger = null!;
    private long startedAtMs;

    public string? Problem
    {
        get
        {
            var failure = Topic.Failure ?? (Status is null ? new StateFailure(MissingStatusReason, startedAtMs) : null);
            return context.Time.NowMs() - failure?.SinceMs > StatusGraceMs
                ? $"no backups run, because the topic {Topic.Name} is unavailable: {failure!.Reason}"
                : Status?.FindProblem(context.Time.GetUtcNow(), Options, IsRunner);
        }
    }

    private StateTopic<BackupStatusLog> Topic => topic!;

    private BackupOptions Options => context.Options.Backup;

    private BackupStatus? Status => StatusOf(Topic.State);

    private bool IsRunner => Topic.Locate()?.Leader == context.NodeId;

    private TimeSpan Poll => TimeSpan.FromMilliseconds(Math.Min(Options.IntervalMs, MaxPollMs));

    /// <summary>Gets the brokers to wait for, because the first broker of a new cluster would create a topic with one replica.</summary>
    private int MinBrokers => Math.Min(3, (int)context.Options.Groups.OffsetsTopicReplicationFactor);

    private string MissingStatusReason => Topic.Locate() is { } partition
        ? $"its leader, node {partition.Leader}, has not used this backup.store"
        : $"creating it needs {MinBrokers} live brokers";

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        (this.context, logger, startedAtMs) = (context, context.Loggers.CreateLogger(Category), context.Time.NowMs());

        // Only the leader appends. A node that has lost the leadership retries until its run is canceled.
        var options = new StateTopicOptions(BackupRun.StatusTopic, "actorbroker-backup")
        {
            ForwardAsync = static (_, _, _) => Task.FromResult<string?>(null),
        };
        topic = new(context, options, new(default, 0, null), BackupStatusLog.Edit);
        var meter = context.Meters.Create(Category);
        meter.CreateObservableGauge(
            "actorbroker.backup.age", () => Measure(status => status.AgeAt(context.Time.GetUtcNow()).TotalSeconds), "s",
            "The time since the last good scheduled backup started");
        meter.CreateObservableGauge(
            "actorbroker.backup.max.age", () => BackupStatus.MaxAgeOf(Options).TotalSeconds, "s", "The age at which a backup is stale");
        meter.CreateObservableGauge(
            "actorbroker.backup.consecutive.failures", () => Measure(static status => status.Failures),
            description: "The scheduled backups that have failed since the last good one");
        return Task.CompletedTask;
    }

    public Task RunAsync(CancellationToken stopping) => RaceAsync(Topic.RunAsync, ScheduleAsync, stopping);

    public ValueTask DisposeAsync()
    {
        topic?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns the outcome of the work that ends first, once the other has been canceled and has ended too.</summary>
    private static async Task RaceAsync(Func<CancellationToken, Task> one, Func<CancellationToken, Task> other, CancellationToken stopping)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] both = [one(race.Token), other(race.Token)];
        var first = await Task.WhenAny(both);
        await race.CancelAsync();
        await Task.WhenAll(both).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private IEnumerable<Measurement<double>> Measure(Func<BackupStatus, double> read) => Status is { } status ? [new(read(status))] : [];

    private BackupStatus? StatusOf(BackupStatusLog log) => log.Status?.Store == Options.Store ? log.Status : null;

    private async Task ScheduleAsync(CancellationToken stopping)
    {
        for (; ; await Task.Delay(Poll, context.Time, stopping))
        {
            if (Topic.Locate() is null && context.Node.Health.IsReady && context.LiveBrokers.Count >= MinBrokers)
            {
                await Topic.CreateAsync(stopping);
            }

            if (IsRunner && Status?.IsDue(context.Time.GetUtcNow(), Options) != false)
            {
                await RaceAsync(RunIfDueAsync, WaitUntilReplacedAsync, stopping);
            }
        }
    }

    private async Task WaitUntilReplacedAsync(CancellationToken cancellation)
    {
        while (IsRunner)
        {
            await Task.Delay(Poll, context.Time, cancellation);
        }
    }

    private async Task RunIfDueAsync(CancellationToken cancellation)
    {
        // This read confirms the leadership, and finds a run that the previous leader has just completed.
        var status = StatusOf(await Topic.ReadAsync(cancellation)) ?? await UpdateAsync(static initial => initial, cancellation);
        var startedAt = context.Time.GetUtcNow();
        if (!status.IsDue(startedAt, Options))
        {
            return;
        }

        Func<BackupStatus, BackupStatus> outcome;
        try
        {
            var undone = await new ScheduledRun(context, readUsers, logger).BackUpAsync(cancellation);
            outcome = old => old with { LastGoodAt = startedAt, Failures = 0, Error = undone };
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            BackupTrace.Failed(logger, status.Store, error.Message, error is BackupException or KafkaException ? null : error);
            outcome = old => old with { Failures = old.Failures + 1, Error = error.Message };
        }

        await UpdateAsync(old => outcome(old) with { LastRunAt = context.Time.GetUtcNow() }, cancellation);
    }

    private async Task<BackupStatus> UpdateAsync(Func<BackupStatus, BackupStatus> change, CancellationToken cancellation)
    {
        while (true)
        {
            var (basis, now) = (await Topic.ReadAsync(cancellation), context.Time.GetUtcNow());
            var status = change(StatusOf(basis) ?? new(Options.Store!, now));
            status = status with { Error = status.Error?[..Math.Min(status.Error.Length, MaxErrorLength)] };
            if (await Topic.TryAppendAsync(basis, [BackupStatusLog.Encode(status, now)], cancellation))
            {
                return status;
            }
        }
    }
}
