using ActorBroker.Queues;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Serves one revision of a subscription: it repeats the handshake, or delivers the events.</summary>
internal sealed partial class PushedSubscription(QueueService queues, QueueDefinition queue, HttpMessageInvoker http) : IDisposable
{
    private const int RestartMs = 1000;
    private const int LogIntervalMs = 60_000;

    /// <summary>A test's clock checks every few milliseconds. After this many checks, it advances while a receiver still hangs.</summary>
    private const int MaxBusyChecks = 500;

    private readonly CancellationTokenSource stopping = new();
    private readonly BusEntity entity = queue.Bus!;
    private volatile SubscriptionPump? pump;
    private volatile bool isStarting;
    private long handshakeAtMs = long.MaxValue;
    private long loggedMs;
    private (long? Activity, int Checks) lastBusy;

    public QueueDefinition Queue => queue;

    public Task Running { get; private set; } = Task.CompletedTask;

    public bool IsSending => pump?.Activity is not null;

    /// <summary>Gets the time of the next handshake or probe.</summary>
    public long DeadlineMs => pump?.ProbeAtMs ?? Volatile.Read(ref handshakeAtMs);

    /// <summary>Stores that a webhook has consented, unless its subscription has changed.</summary>
    /// <exception cref="QueueException">The change has failed.</exception>
    public static Task ConfirmAsync(QueueService queues, QueueDefinition queue)
    {
        var entity = queue.Bus!;
        var confirmed = entity with { Grid = entity.Grid! with { IsValidated = true }, Revision = Guid.NewGuid() };
        return queues.Topology.ChangeAsync(new(queue with { Bus = confirmed }) { Replaces = entity.Revision });
    }

    /// <param name="aborting">Cancels the attempts in flight.</param>
    public void Start(CancellationToken aborting)
    {
        isStarting = true;
        Running = Task.Run(() => RunAsync(aborting), CancellationToken.None);
    }

    /// <inheritdoc cref="SubscriptionPump.Tick"/>
    public void Tick(int maxInFlight) => pump?.Tick(maxInFlight);

    /// <summary>Starts no further attempts.</summary>
    public void Stop() => _ = stopping.CancelAsync();

    /// <summary>Returns whether a test's clock must wait for an attempt.</summary>
    public bool CheckBusy()
    {
        var activity = pump?.Activity ?? (isStarting || DeadlineMs <= queues.Shared.NowMs ? -DeadlineMs : null);
        lastBusy = (activity, activity == lastBusy.Activity ? lastBusy.Checks + 1 : 0);
        return activity is not null && lastBusy.Checks < MaxBusyChecks;
    }

    public void Dispose() => stopping.Dispose();

    [LoggerMessage(8996, LogLevel.Warning, "The {Subscription} cannot deliver, because {Problem}")]
    private static partial void LogProblem(ILogger logger, string subscription, string problem);

    private async Task RunAsync(CancellationToken aborting)
    {
        try
        {
            await (entity.Grid!.NeedsHandshake ? HandshakeAsync() : DeliverAsync(aborting));
        }
        catch (Exception error)
        {
            // The owner starts the subscription again, and an unavailable entity is reported elsewhere.
            if (error is not (ServiceException or OperationCanceledException))
            {
                Report($"the deliveries cannot start: {error.Message.TrimEnd('.')}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(RestartMs), queues.Context.Time, stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task DeliverAsync(CancellationToken aborting)
    {
        await using IEventDestination destination = entity.Grid!.Destination == GridDestination.Webhook
            ? new Webhook(queues.Context, http, entity)
            : new MessageDestination(queues, entity);
        pump = new(
            queues, queue, destination, failure => Report(failure is null ? null : $"a delivery to {entity.Grid.Target} failed: {failure}"),
            aborting);
        await pump.RunAsync(() => isStarting = false, stopping.Token);
    }

    private async Task HandshakeAsync()
    {
        await using var webhook = new Webhook(queues.Context, http, entity);
        var schema = entity.Grid!.Schema ?? queues.Topology.State.FindEntity(entity.TopicPath!)?.Bus?.Grid?.Schema;
        var startedMs = queues.Shared.NowMs;
        while (await webhook.HandshakeAsync(schema, stopping.Token) is { } failure)
        {
            Report($"the handshake with {entity.Grid.Target} failed: {failure.Detail}");
            var pauseMs = PushWindow.PauseMs(queues.Shared.NowMs - startedMs);
            Volatile.Write(ref handshakeAtMs, queues.Shared.NowMs + pauseMs);
            var pause = Task.Delay(TimeSpan.FromMilliseconds(pauseMs), queues.Context.Time, stopping.Token);
            isStarting = false;
            await pause;
        }

        await ConfirmAsync(queues, queue);
    }

    private void Report(string? problem)
    {
        var problems = queues.Shared.DestinationProblems;
        if (stopping.IsCancellationRequested)
        {
            return;
        }

        if (problem is null)
        {
            problems.TryRemove(queue.Id, out _);
            return;
        }

        problems[queue.Id] = problem;
        var nowMs = queues.Shared.NowMs;
        if (nowMs - Volatile.Read(ref loggedMs) >= LogIntervalMs && nowMs - Interlocked.Exchange(ref loggedMs, nowMs) >= LogIntervalMs)
        {
            LogProblem(queues.Shared.Logger, entity.Description, problem);

            // Only a loaded entity has statistics, which carry the problem.
            queues.Outlets.Queues.Of(queue).Call(new DescribeQueue(IsUse: false) { MayEstimate = true }, static (_, _) => { });
        }
    }
}
