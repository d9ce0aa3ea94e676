namespace ActorBroker.Mqtt.Sessions;

/// <summary>Applies a user's produce or fetch quota to one connection.</summary>
internal sealed class SessionQuota(ClientSession session, bool isProduce)
{
    private const int MinRecordedBytes = 1024;

    private long bytes;

    public bool IsThrottled { get; private set; }

    public void Add(long count)
    {
        if ((bytes += count) < MinRecordedBytes || IsThrottled)
        {
            return;
        }

        var pauseMs = session.Access.Identity.RecordQuota(session.ClientId, isProduce, bytes);
        bytes = 0;
        if (pauseMs > 0)
        {
            session.Services.Context.Run(PauseAsync(pauseMs));
        }
    }

    private async Task PauseAsync(int pauseMs)
    {
        IsThrottled = true;
        await session.Services.Context.DelayAsync(pauseMs);
        IsThrottled = false;
        session.Wake();
    }
}
