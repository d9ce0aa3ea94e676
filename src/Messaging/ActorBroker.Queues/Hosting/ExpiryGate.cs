using ActorBroker.Model;

namespace ActorBroker.Queues.Hosting;

/// <summary>Suspends expiry in a queue that was loaded before its node had learned the cluster's time.</summary>
internal sealed class ExpiryGate(TimeProvider time, QueueMailbox mailbox)
{
    private const int PollMs = 250;

    public bool IsSuspended { get; private set; } = !time.IsChecked();

    /// <summary>Call it before a turn reads the clock. Returns whether the times of earlier turns may be wrong.</summary>
    public bool Refresh()
    {
        if (!IsSuspended)
        {
            return false;
        }

        IsSuspended = !time.IsChecked();
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        mailbox.WakeAt(nowMs + PollMs, nowMs);
        return true;
    }
}
