using ActorBroker.Balancing;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Rebalancing;

/// <summary>Runs an operation as the user who started it. It outlives the page and the session, and stops with the node.</summary>
internal sealed class BalancingJob
{
    private readonly TaskCompletionSource stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly BalanceRequest request;
    private readonly Task completion;
    private volatile BalancingJobView view;

    public BalancingJob(BalancingBody body, BalancePreview preview, ConsoleUser user, CancellationToken stopping)
    {
        (request, Principal) = (preview.Request, user.Principal);
        view = new BalancingJobView(body, "running", 0, preview.Plan.Moves.Count, 0, preview.Plan.Bytes, null, []);
        completion = Task.Run(() => RunAsync(preview, user.Client(), stopping), CancellationToken.None);
    }

    public string? Principal { get; }

    public BalancingJobView View => view;

    public bool IsRunning => view.State == "running";

    public bool Overlaps(BalanceRequest other) => other.Operation == request.Operation && other.Topics.SequenceEqual(request.Topics)
        && (other.Brokers is [] || other.Brokers.Intersect(request.Brokers).Any());

    /// <summary>Returns once the job starts no more moves.</summary>
    public Task StopAsync()
    {
        stopRequested.TrySetResult();
        return completion;
    }

    private async Task RunAsync(BalancePreview preview, ClientOptions access, CancellationToken stopping)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            await using var admin = new KafkaAdmin(access);
            var run = new ClusterBalancer(admin).RunAsync(preview, Report, stop.Token);
            if (await Task.WhenAny(run, stopRequested.Task) != run)
            {
                await stop.CancelAsync();
            }

            var (moves, bytes, nextSteps) = await run;
            view = new BalancingJobView(view.Request, "completed", moves, moves, bytes, bytes, null, nextSteps);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            view = view with { State = "canceled", TimeLeftMs = null, Notes = [] };
        }
        catch (Exception error)
        {
            // No request awaits the job, so its status is the only place to report a failure.
            view = view with { State = "failed", TimeLeftMs = null, Notes = [error.Message] };
        }
    }

    private void Report(BalanceProgress progress) => view = new BalancingJobView(
        view.Request, view.State, progress.DoneMoves, progress.TotalMoves, progress.DoneBytes, progress.TotalBytes,
        (long?)progress.TimeLeft?.TotalMilliseconds, progress.WaitingFor is { } cause ? [$"Waiting for {cause}."] : []);
}
