using ActorBroker.Model.Services;
using ActorBroker.Tiering.Restoring;

namespace ActorBroker.Tiering.Hosting;

/// <summary>Reports the store's problems, and runs each restore for as long as its client polls.</summary>
internal sealed class RemoteStoreAdmin(TieringContext context, CancellationToken stopping) : IRemoteStoreAdmin
{
    private const int MaxRestores = 16;

    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<Guid, RunningRestore> restores = [];

    public IEnumerable<string> Problems =>
        new[] { context.Cluster.Image.TieringProblem, context.Health.Failure }.OfType<string>().Concat(context.Health.Damaged);

    public async Task<TopicRestoreStatus> RestoreAsync(TopicRestoreArguments arguments)
    {
        RunningRestore? running;
        lock (restores)
        {
            foreach (var (id, _) in restores.Where(static entry => entry.Value.IsAbandoned).ToList())
            {
                Remove(id);
            }

            if (!restores.TryGetValue(arguments.Operation, out running))
            {
                if (arguments.IsPoll || restores.Count == MaxRestores)
                {
                    var reason = arguments.IsPoll ? "The restore was not polled in time" : $"The broker is running {MaxRestores} restores";
                    return new() { IsDone = true, Error = $"{reason}. Run the command again." };
                }

                var lease = CancellationTokenSource.CreateLinkedTokenSource(stopping);
                var restore = new RemoteTopicRestore(context, arguments, lease.Token);
                restores[arguments.Operation] = running = new(restore, Task.Run(() => restore.RunAsync(stopping)), lease);
            }

            running.Lease.CancelAfter(PollWait + TimeSpan.FromMilliseconds(context.Options.RequestTimeoutMs));
        }

        await running.Ended.WaitAsync(PollWait, context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var status = running.Restore.Status;
        if (status.IsDone)
        {
            Remove(arguments.Operation);
        }

        return status;
    }

    private void Remove(Guid operation)
    {
        lock (restores)
        {
            restores.Remove(operation, out var removed);
            removed?.Lease.Dispose();
        }
    }

    private sealed record RunningRestore(RemoteTopicRestore Restore, Task Ended, CancellationTokenSource Lease)
    {
        public bool IsAbandoned => Ended.IsCompleted && Lease.IsCancellationRequested;
    }
}
