using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Coordination;

/// <summary>Counts the partitions of durable queues against a user's controller_mutation_rate, although the node creates them.</summary>
internal sealed class QueueMutations(ServiceContext context, Caller caller)
{
    /// <summary>Waits until the quota allows a new queue. It precedes the definition, from which the topic would follow anyway.</summary>
    /// <exception cref="QueueException">The wait would exceed the request timeout, or the controller is unavailable.</exception>
    public async Task AwaitCreationAsync(QueueDefinition queue)
    {
        var deadlineMs = context.Time.NowMs() + context.Options.Queues.RequestTimeoutMs;
        try
        {
            while (await TakeAsync(queue, isDeletion: false).ConfigureAwait(false) is > 0 and var waitMs)
            {
                if (context.Time.NowMs() + waitMs > deadlineMs)
                {
                    throw QueueException.OverLimit(
                        queue, $"{caller.Principal} has exceeded its controller_mutation_rate. Retry in {(waitMs / 1000) + 1} s");
                }

                await Task.Delay(TimeSpan.FromMilliseconds(waitMs), context.Time, context.Stopping).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            throw new QueueException(QueueError.Unavailable, $"failed to check the quota for {queue.Name.AsQueue}: {error.Message}");
        }
    }

    /// <summary>Counts a deletion, which is never held back, because it frees space.</summary>
    public async Task CountDeletionAsync(QueueDefinition queue) =>
        await ((Task)TakeAsync(queue, isDeletion: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task<int> TakeAsync(QueueDefinition queue, bool isDeletion) =>
        queue.Topic is not null && context.Node.Gateway is IUserGateway users
            ? users.TakeMutationAsync(caller.Identity, isDeletion)
            : Task.FromResult(0);
}
