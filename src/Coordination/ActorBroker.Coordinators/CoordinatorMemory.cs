using ActorBroker.Model.Budgets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>The memory of one kind of id on a node, across its partitions. This class is thread-safe.</summary>
internal sealed class CoordinatorMemory(MemoryUse use)
{
    private const int MinLoadBufferBytes = 64 << 10;
    private const int LogIntervalMs = 60_000;

    private long nextLogMs = long.MinValue;
    private int loads;

    /// <summary>Gets or sets the node's budget. Set it before the first partition is loaded.</summary>
    public MemoryBudget Budget { get; set; } = MemoryBudget.Unlimited;

    /// <summary>Gets the holder of the ids without a known creator. The log does not name one.</summary>
    public MemoryHolder OfNode => Budget.AccountOf(null)[use];

    /// <summary>Returns the holder for a new id, or null if its creator has no room.</summary>
    public MemoryHolder? TryAdmit(Creator? creator, int bytes, ILogger log)
    {
        if (creator is null)
        {
            return OfNode;
        }

        var holder = Budget.AccountOf(creator.Principal)[use];
        if (holder.Room >= bytes)
        {
            Budget.Creators.Count(use, creator);
            return holder;
        }

        var reason = holder.Deny();
        if (IsLogDue())
        {
            CoordinatorTrace.Denied(log, holder.UseName, creator.ClientId, creator.Host, reason);
        }

        return null;
    }

    public void CountLoads(int change) => Interlocked.Add(ref loads, change);

    /// <summary>Returns the size of a load's next read. The concurrent loads share one buffer's worth.</summary>
    public int FitLoadBuffer(int wantedBytes) =>
        Math.Min(wantedBytes, Math.Max(MinLoadBufferBytes, wantedBytes / Math.Max(1, Volatile.Read(ref loads))));

    /// <summary>Logs how much memory the loaded ids need, once they exceed the budget and before they exhaust the heap.</summary>
    public void CheckLoad(ILogger? log)
    {
        if (log is not null && Budget.BytesOf(use) is var bytes && bytes > Budget.SharedBytes && IsLogDue())
        {
            var needed = Budget.Plan.LimitBytes * (double)bytes / Budget.SharedBytes;
            CoordinatorTrace.ShortOfMemory(
                log, OfNode.UseName, MemoryReport.Format(bytes), MemoryReport.Format(Budget.SharedBytes),
                MemoryReport.Format((long)needed));
        }
    }

    private bool IsLogDue()
    {
        var (nowMs, dueMs) = (Budget.NowMs, Volatile.Read(ref nextLogMs));
        return nowMs >= dueMs && Interlocked.CompareExchange(ref nextLogMs, nowMs + LogIntervalMs, dueMs) == dueMs;
    }
}
