using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>Polls a node for a client's claim until the client is gone or times out. It runs in the queue's mailbox.</summary>
/// <param name="channel">The client's failed channel; null if it was a client of the previous leader.</param>
internal sealed class ClientRecall(HostServices services, QueueMailbox mailbox, RecallClient request, int node, HostChannel? channel)
{
    public const int PollMs = 250;

    private const int TimeoutMs = 10_000;

    /// <summary>How long calls may fail. A node that has stopped counts as live until the controller fences it.</summary>
    private const int UnreachableMs = 2000;

    private readonly long started = services.Context.Time.GetTimestamp();
    private double nextCallMs;
    private double? failingSinceMs;
    private bool isGone;

    public HostChannel? Channel => channel;

    public bool IsOver => isGone || ElapsedMs >= TimeoutMs || !services.Context.LiveBrokers.Contains(node);

    private double ElapsedMs => services.Context.Time.GetElapsedTime(started).TotalMilliseconds;

    public bool IsAnsweredBy(ClaimDeliveries claim) => request.Client == Guid.Empty ? claim.Node == node : claim.Client == request.Client;

    public void Poll()
    {
        if (ElapsedMs >= nextCallMs)
        {
            nextCallMs = double.MaxValue;
            _ = CallAsync();
        }
    }

    private async Task CallAsync()
    {
        var reply = await services.Outlets.Queues.Peers.CallAsync(node, request).ConfigureAwait(false);
        mailbox.Post(() =>
        {
            nextCallMs = ElapsedMs + (PollMs / 2);
            failingSinceMs = reply.Error is null ? null : failingSinceMs ?? ElapsedMs;
            isGone = reply is { Error: null, Count: 0 } || ElapsedMs - failingSinceMs >= UnreachableMs;
        });
    }
}
