namespace ActorBroker.Services.Runtime.Connections;

/// <summary>A user whose traffic counts against Kafka's quotas.</summary>
internal interface IQuotaAccount
{
    /// <summary>Counts bytes against a quota, and returns the milliseconds for which the client must pause.</summary>
    int RecordQuota(string clientId, bool isProduce, long bytes);
}

/// <summary>Applies a user's produce or fetch quota to one connection.</summary>
internal sealed class ConnectionQuota(IQuotaAccount account, string clientId, bool isProduce)
{
    private long bytes;
    private long resumeMs;
    private TaskCompletionSource? resumed;

    public bool IsThrottled => resumed is not null;

    /// <summary>Gets a task that completes when the connection is within its quota.</summary>
    public Task Resumed => resumed?.Task ?? Task.CompletedTask;

    /// <summary>Gets the bytes that the next <see cref="Update"/> records.</summary>
    public long UnrecordedBytes => bytes;

    public void Add(long count) => bytes += count;

    /// <summary>Records the bytes of a turn, and ends a pause that has passed.</summary>
    public void Update(long nowMs)
    {
        if (bytes > 0 && account.RecordQuota(clientId, isProduce, bytes) is > 0 and var pauseMs)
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
