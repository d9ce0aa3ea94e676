namespace ActorBroker.Model.Budgets;

/// <summary>One principal's memory for one use, which is what the budget holds back. This class is thread-safe.</summary>
internal sealed class MemoryHolder(MemoryAccount account, MemoryUse use)
{
    public const string QuotaKey = "max_memory_bytes";

    // A holder may have twice the free memory, or half if it can wait. All holders of a principal may have four times.
    private const int HolderFactor = 2;
    private const int AccountFactor = 4;

    /// <summary>Below this fraction of the memory, a holder does not suffer for its principal's other uses.</summary>
    private const int SmallFraction = 64;
    private const int SmallConnectionsFraction = 16;

    /// <summary>What a user may have of each kind of id, however small its quota is.</summary>
    private const int MinIdQuotaBytes = 256 << 10;

    private const int ReportMs = 60_000;
    private const int StalledMs = 1000;

    private Queue<(MemoryLease Lease, Action Wake)>? waiters;
    private MemoryLease? overdrawn;
    private long overdrawnMs;
    private long bytes;
    private long deniedMs = long.MinValue;

    public MemoryAccount Account => account;

    public MemoryUse Use => use;

    public string UseName => $"{use}".ToLowerInvariant();

    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Gets the bytes by which the holder may grow now; negative if it is above its share.</summary>
    public long Room => Math.Min(QuotaRoom, SharedRoom);

    /// <summary>Gets whether the holder had to wait or was refused in the last minute.</summary>
    public bool IsHeldBack => Volatile.Read(ref deniedMs) > Budget.NowMs - ReportMs;

    /// <summary>Gets whether a lease is waiting now because the node is short of memory, and not because of a quota.</summary>
    public bool AwaitsSharedMemory => waiters is { Count: > 0 } && IsHeldBack && Bytes > 0 && SharedRoom < QuotaRoom;

    private MemoryBudget Budget => account.Budget;

    /// <summary>Gets whether a shortage only slows this use. A burst must not cause errors for the user's other uses.</summary>
    private bool CanWait => use is MemoryUse.Publishes or MemoryUse.Deliveries or MemoryUse.Unacknowledged;

    /// <summary>Gets the room in the quota. A user with a backlog must still be able to connect, and to drain or delete it.</summary>
    private long QuotaRoom => account.Quota is not { } quota ? long.MaxValue : use switch
    {
        MemoryUse.Transient or MemoryUse.Caches => (quota / 2) - account.PooledBytes,
        MemoryUse.Connections or MemoryUse.Http => Math.Max(quota - account.PooledBytes, (quota / SmallConnectionsFraction) - Bytes),
        _ when use.IsId() => Math.Max(quota, MinIdQuotaBytes) - Bytes,
        _ => quota - (CanWait ? quota / 4 : 0) - account.PooledBytes,
    };

    private long SharedRoom
    {
        get
        {
            if (Budget.IsExempt(use))
            {
                return long.MaxValue;
            }

            var (total, held) = (Budget.SharedBytes, Bytes);
            var free = total - Budget.UsedBytes;
            var ofHolder = (CanWait ? free - (HolderFactor * held) : (HolderFactor * free) - held) / (HolderFactor + 1);
            var ofAccount = ((AccountFactor * free) - account.SharedBytes) / (AccountFactor + 1);

            // Many holders of one use, such as the users of a fleet, must leave memory for the other uses.
            var ofUse = (total * 3 / 4) - Budget.BytesOf(use);

            // Overdrafts and stored objects can leave nothing free, and small users must still get in.
            var small = total / (use == MemoryUse.Connections ? SmallConnectionsFraction : SmallFraction);
            var overdraft = Math.Min(free + (total / 2), ofUse + (total / 8));
            var ofSmall = Math.Min(small - held, overdraft < small ? overdraft + InheritedAllowance : overdraft);
            if (use.IsId())
            {
                ofSmall = Math.Min(ofSmall, total - account.SharedBytes);
            }

            if (use is MemoryUse.Groups or MemoryUse.Transactions && Budget.CoordinatorReplicas > 1)
            {
                // After a restart of the cluster, one node may coordinate all partitions that it replicates. The heap must hold those.
                var ids = Budget.BytesOf(MemoryUse.Groups) + Budget.BytesOf(MemoryUse.Transactions);
                var freeForIds = (total * 4 / 3 / Budget.CoordinatorReplicas) - ids;
                ofHolder = Math.Min(ofHolder, ((HolderFactor * freeForIds) - held) / (HolderFactor + 1));
            }

            return Math.Max(ofSmall, Math.Min(ofUse, Math.Min(ofHolder, ofAccount)));
        }
    }

    /// <summary>Gets what small users may overdraw for ids that a failover has brought, so that they can still connect and work.</summary>
    private long InheritedAllowance
    {
        get
        {
            if (use is not (MemoryUse.Connections or MemoryUse.Groups or MemoryUse.Transactions))
            {
                return 0;
            }

            var node = Budget.AccountOf(null);
            return Math.Min(Budget.SharedBytes * 3 / 4, node[MemoryUse.Groups].Bytes + node[MemoryUse.Transactions].Bytes);
        }
    }

    /// <summary>Counts memory that is already in use, or returns some.</summary>
    public void Add(long change)
    {
        Interlocked.Add(ref bytes, change);
        account.Add(use, change);
        if (change < 0)
        {
            WakeNext();
        }
    }

    /// <summary>Returns the size for a buffer that can be smaller than wanted, so that many fit in an eighth of the memory.</summary>
    public int FitBuffer(int wantedBytes, int minBytes) =>
        (int)Math.Min(wantedBytes, Math.Max(minBytes, Math.Min(Room, (Budget.SharedBytes / 8) - Bytes) / 12));

    /// <summary>Records a denial, and returns its reason for the client.</summary>
    public string Deny()
    {
        MarkHeldBack();
        return QuotaRoom < SharedRoom
            ? $"{account.Principal} holds {MemoryReport.Format(account.Bytes)} on this node, and its quota {QuotaKey} leaves too little "
                + $"for '{UseName}'; release some memory, or raise the quota"
            : $"the node is short of memory, and {account.Principal} holds {MemoryReport.Format(account.Bytes)}, of which "
                + $"{MemoryReport.Format(Bytes)} for '{UseName}'; release some, or give the node more ({MemoryPlan.Setting})";
    }

    public void MarkHeldBack()
    {
        Volatile.Write(ref deniedMs, Budget.NowMs);
        Budget.OnDenied(this);
    }

    /// <inheritdoc cref="MemoryLease.TryOverdraw"/>
    public bool TryOverdraw(MemoryLease lease)
    {
        if (Interlocked.CompareExchange(ref overdrawn, lease, null) is { } current)
        {
            return current == lease;
        }

        var isGranted = Budget.TryBeginOverdraft(use);
        Volatile.Write(ref overdrawnMs, Budget.NowMs);
        Volatile.Write(ref overdrawn, isGranted ? lease : null);
        return isGranted;
    }

    /// <summary>Returns whether a single message may go ahead without an overdraft, because stalled clients keep that.</summary>
    /// <remarks>The message must be small beside the free memory, so those that stall as well leave room for smaller ones.</remarks>
    public bool MayOvertake(long messageBytes) =>
        (overdrawn is null || Budget.NowMs - Volatile.Read(ref overdrawnMs) > StalledMs)
        && messageBytes <= Math.Min(account.QuotaRoom, Budget.SharedBytes - Budget.UsedBytes - Bytes) / 8;

    public void EndOverdraft(MemoryLease lease)
    {
        if (overdrawn == lease && Interlocked.CompareExchange(ref overdrawn, null, lease) == lease)
        {
            Budget.EndOverdraft(use);
            WakeNext();
        }
    }

    /// <inheritdoc cref="MemoryLease.Await"/>
    public void Await(MemoryLease lease, Action wake)
    {
        MarkHeldBack();
        var queue = LazyInitializer.EnsureInitialized(ref waiters, static () => []);
        lock (queue)
        {
            if (!lease.IsWaiting)
            {
                lease.IsWaiting = true;
                queue.Enqueue((lease, wake));
            }
        }
    }

    private void WakeNext()
    {
        if (waiters is not { Count: > 0 } queue)
        {
            return;
        }

        (MemoryLease Lease, Action Wake) next;
        lock (queue)
        {
            if (!queue.TryDequeue(out next))
            {
                return;
            }

            next.Lease.IsWaiting = false;
        }

        next.Wake();
    }
}
