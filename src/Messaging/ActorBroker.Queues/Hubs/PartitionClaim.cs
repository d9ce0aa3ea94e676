using System.Threading.Channels;
using ActorBroker.Model;
using ActorBroker.Queues.Peers;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Hubs;

/// <summary>One reader's right to read a partition, which it keeps registered with the partition's current leader.</summary>
internal sealed class PartitionClaim(
    PeerNetwork peers, PartitionLeaders leaders, TimeProvider time, TopicPartition partition, ClaimPartition request)
{
    private const int CheckIntervalMs = 500;
    private const int RetryDelayMs = 100;

    private readonly ChangeSignal changed = new();
    private volatile bool isHeld;
    private ClaimRank? rank;

    /// <summary>Completes while a leader confirms the claim. The reader must not deliver anything at other times.</summary>
    public Task WhenHeldAsync(CancellationToken cancellation) =>
        isHeld ? Task.CompletedTask : changed.UntilAsync(() => isHeld, cancellation);

    /// <summary>Holds the claim until it is canceled, or returns the reason when another reader has the partition.</summary>
    public async Task<string> HoldAsync(CancellationToken stop)
    {
        while (true)
        {
            if (await leaders.FindAsync(partition, stop).ConfigureAwait(false) is { } found
                && await HoldAtAsync(found.Leader, found.LeaderEpoch, stop).ConfigureAwait(false) is { } reason)
            {
                return reason;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(RetryDelayMs), time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if the leader is unreachable or has been replaced.</summary>
    private async Task<string?> HoldAtAsync(int leader, int leaderEpoch, CancellationToken stop)
    {
        var inbox = new Inbox();
        var port = peers.Open(leader, request with { LeaderEpoch = leaderEpoch, Rank = rank }, inbox);
        try
        {
            for (var next = inbox.ReadAsync(); ;)
            {
                await ((Task)next.WaitAsync(TimeSpan.FromMilliseconds(CheckIntervalMs), time, stop))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.ThrowIfCancellationRequested();
                switch (next.IsCompleted ? await next.ConfigureAwait(false) : null)
                {
                    case ChannelEnded ended:
                        return ended.IsLost ? null : ended.Reason;
                    case PartitionClaimed claimed:
                        (rank, isHeld, next) = (claimed.Rank, true, inbox.ReadAsync());
                        changed.Raise();
                        break;
                    default:
                        if (await leaders.FindAsync(partition, stop).ConfigureAwait(false) is { } now && now.Leader != leader)
                        {
                            return null;
                        }

                        break;
                }
            }
        }
        finally
        {
            isHeld = false;
            port?.Send(new ChannelEnded("the reader has left"));
        }
    }

    private sealed class Inbox : IPeerPort
    {
        private readonly Channel<PeerMessage> messages = Channel.CreateUnbounded<PeerMessage>();

        public void Send(PeerMessage message) => messages.Writer.TryWrite(message);

        public Task<PeerMessage> ReadAsync() => messages.Reader.ReadAsync().AsTask();
    }
}
