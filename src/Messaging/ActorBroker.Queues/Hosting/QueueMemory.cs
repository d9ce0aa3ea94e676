using ActorBroker.Model.Budgets;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>Accounts for what one queue holds, as its creator. It runs in the queue's mailbox.</summary>
/// <remarks>A delivery counts until its consumer returns the byte credit, which happens when the socket has taken it.</remarks>
/// <param name="wake">Gives the queue another turn.</param>
internal sealed class QueueMemory(MemoryAccount account, Action wake) : IDisposable
{
    /// <summary>How soon a queue that waits for memory checks again.</summary>
    public const int RetryMs = 100;

    // What a queue may always have in flight, so that other queues of its creator cannot stop it.
    private const int FreeBytes = 16 << 10;
    private const int FreeUnacknowledged = 16;

    /// <summary>The entries of an unacknowledged delivery in the queue, the node's ledger and the channel.</summary>
    private const int UnacknowledgedBytes = 450;

    private const int MinCountedReadBytes = 128 << 10;
    private const int ReadLeaseMs = 250;

    private readonly MemoryLease deliveries = new(account[MemoryUse.Deliveries]);
    private readonly MemoryLease unacknowledged = new(account[MemoryUse.Unacknowledged]);
    private readonly MemoryLease caches = new(account[MemoryUse.Caches]);
    private readonly MemoryLease blocked = new(account[MemoryUse.Publishes]);
    private readonly Dictionary<Guid, Unsent> unsent = [];
    private long unsentBytes;
    private long readBytes;
    private long readMs;
    private bool isWaiting;

    public MemoryAccount Account => account;

    private long InFlightBytes => unsentBytes + readBytes;

    /// <summary>Returns whether another message may go to a consumer. If not, the queue gets a turn later.</summary>
    /// <param name="held">The number of the queue's unacknowledged messages.</param>
    public bool MayDeliver(int size, int held)
    {
        var heldBytes = (long)held * UnacknowledgedBytes;
        if (held >= FreeUnacknowledged && heldBytes >= unacknowledged.Bytes && !unacknowledged.TrySet(heldBytes + FreeBytes))
        {
            return Wait(unacknowledged);
        }

        // Leasing a little ahead saves a shared counter's update for each small message.
        var needed = InFlightBytes + size;
        if (needed <= Math.Max(FreeBytes, deliveries.Bytes) || deliveries.TrySet(needed + FreeBytes))
        {
            return true;
        }

        return (InFlightBytes <= FreeBytes && deliveries.MayExceed(size)) || Wait(deliveries);
    }

    public void OnDelivered(HostChannel channel, Guid holder, int bytes)
    {
        var entry = unsent.GetValueOrDefault(holder) ?? (unsent[holder] = new());
        entry.Channel = channel;
        entry.Bytes += bytes;
        unsentBytes += bytes;
    }

    /// <summary>Leases a large message that leaves without byte credit, for the moment that this takes.</summary>
    public bool TryRead(int size)
    {
        if (size < MinCountedReadBytes)
        {
            return true;
        }

        if (!MayDeliver(size, held: 0))
        {
            return false;
        }

        readMs = readBytes == 0 ? account.Budget.NowMs : readMs;
        readBytes += size;
        return true;
    }

    /// <summary>Counts messages that can be read again. Returns false if they must be dropped instead.</summary>
    public bool TryCache(long bytes)
    {
        var growth = bytes - caches.Bytes;
        var fits = bytes <= FreeBytes
            || (growth <= caches.Holder.Room && account.Budget.BytesOf(MemoryUse.Caches) + growth <= account.Budget.SharedBytes / 8);
        caches.Set(fits ? bytes : 0);
        return fits;
    }

    /// <summary>Counts the publishes of a blocked queue, which can outlive their connections. Returns whether they fit.</summary>
    public bool TryHoldBlocked(long bytes) => bytes == blocked.Bytes || blocked.TrySet(bytes);

    /// <summary>Follows a client's credit.</summary>
    public void Receive(HostChannel channel, PeerMessage message)
    {
        switch ((message as SettleMessages)?.Grant ?? message)
        {
            case GrantCredit { Bytes: > 0 } grant:
                Return(grant.Holder, grant.Bytes);
                break;
            case CancelConsumer cancel:
                Return(cancel.Holder, long.MaxValue);
                break;
            case ChannelEnded:
                foreach (var (holder, _) in unsent.Where(one => one.Value.Channel == channel))
                {
                    Return(holder, long.MaxValue);
                }

                break;
        }
    }

    /// <summary>Returns what the turn has freed, and whether the queue needs a turn after <see cref="RetryMs"/>.</summary>
    public bool EndTurn(long held)
    {
        readBytes = readBytes > 0 && account.Budget.NowMs - readMs < ReadLeaseMs ? readBytes : 0;
        deliveries.Set(InFlightBytes);
        unacknowledged.Set(held * UnacknowledgedBytes);
        if (InFlightBytes <= FreeBytes)
        {
            deliveries.EndOverdraft();
        }

        var needsTurn = isWaiting || readBytes > 0;
        isWaiting = false;
        return needsTurn;
    }

    public void Dispose()
    {
        deliveries.Dispose();
        unacknowledged.Dispose();
        caches.Dispose();
        blocked.Dispose();
    }

    private bool Wait(MemoryLease lease)
    {
        isWaiting = true;
        lease.Await(wake);
        return false;
    }

    private void Return(Guid holder, long bytes)
    {
        if (unsent.TryGetValue(holder, out var entry))
        {
            unsentBytes -= Math.Min(bytes, entry.Bytes);
            entry.Bytes -= bytes;
            if (entry.Bytes <= 0)
            {
                unsent.Remove(holder);
            }
        }
    }

    private sealed class Unsent
    {
        public HostChannel? Channel { get; set; }

        public long Bytes { get; set; }
    }
}
