using ActorBroker.Queues;

namespace ActorBroker.Amqp.Channels;

/// <summary>Applies a user's produce or fetch quota to one connection.</summary>
internal sealed class ConnectionQuota(QueueSession session, string clientId, bool isProduce)
{
    private long bytes;
    private long resumeMs;
    private TaskCompletionSource? resumed;

    public bool IsThrottled => resumed is not null;

    /// <summary>Gets a task that completes when the connection is within its quota.</summary>
    public Task Resumed => resumed?.Task ?? Task.CompletedTask;

    public void Add(long count) => bytes += count;

    /// <summary>Records the bytes of a turn, and ends a pause that has passed.</summary>
    public void Update(long nowMs)
    {
        if (bytes > 0 && session.RecordQuota(clientId, isProduce, bytes) is > 0 and var pauseMs)
        {
            resumeMs = nowMs + pauseMs;
            resumed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        else if (nowMs >= resumeMs)
        {
            resumed?.SetResult();
            resumed = null;
        }

        bytes = 0;
    }
}
