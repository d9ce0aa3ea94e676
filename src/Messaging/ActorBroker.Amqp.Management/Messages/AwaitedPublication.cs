using ActorBroker.Model;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>The confirm of one published message.</summary>
internal sealed class AwaitedPublication : Publication
{
    private readonly TaskCompletionSource<(PublishOutcome, string?)> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates the timeout for confirms. A queue that blocks its publishers has none of its own.</summary>
    public static CancellationTokenSource CreateTimeout(QueueService service) =>
        service.Context.Time.Timeout(service.Shared.Options.RequestTimeoutMs, service.Context.Stopping);

    public async Task<(PublishOutcome Outcome, string? Reason)> WaitAsync(CancellationToken cancellation)
    {
        await ((Task)done.Task.WaitAsync(cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return done.Task.IsCompleted ? await done.Task : (PublishOutcome.Unknown, "the confirm timed out");
    }

    protected override void OnCompleted(PublishOutcome outcome, string? reason) => done.TrySetResult((outcome, reason));
}
