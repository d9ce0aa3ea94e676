using ActorBroker.Model.Budgets;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Analytics;

/// <summary>The memory of one DuckDB process, which is leased before it starts. With less memory, DuckDB spills earlier.</summary>
internal sealed class DuckDbMemory : IDisposable
{
    /// <summary>The private memory of the runtime and of DuckDB without any data.</summary>
    private const long ProcessBytes = 48 << 20;

    private const long MinBufferBytes = 64 << 20;

    private const int MaxWaitMs = 10_000;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);
    private static readonly Lock Gate = new();

    private readonly MemoryLease lease;

    private DuckDbMemory(MemoryLease lease, long bufferBytes)
    {
        this.lease = lease;
        BufferBytes = bufferBytes;
        Budget.Children[lease] = ProcessBytes + bufferBytes;
        Budget.MakeRoom?.Invoke();
    }

    /// <summary>Gets DuckDB's memory_limit.</summary>
    public long BufferBytes { get; }

    private MemoryBudget Budget => lease.Holder.Account.Budget;

    /// <summary>Waits briefly for the user's other queries if necessary.</summary>
    /// <exception cref="SqlLimitException">The budget has too little memory.</exception>
    public static async Task<DuckDbMemory> LeaseAsync(SqlQueryContext context, CancellationToken cancellation)
    {
        var lease = new MemoryLease(context.Memory);
        var started = context.Time.GetTimestamp();
        while (context.Time.GetElapsedTime(started).TotalMilliseconds < MaxWaitMs)
        {
            if (TryLease(lease, context.Limits.QueryMemory.Value) is { } bufferBytes)
            {
                return new(lease, bufferBytes);
            }

            await Task.Delay(RetryInterval, context.Time, cancellation);
        }

        throw SqlMemoryErrors.Denied(lease);
    }

    /// <summary>Extends the lease to what the process uses for data, which DuckDB's own limit does not cover completely.</summary>
    /// <exception cref="SqlLimitException">The budget does not allow that.</exception>
    public void Check(long usedBytes)
    {
        Budget.Children[lease] = ProcessBytes + Math.Max(BufferBytes, usedBytes);
        if (!lease.TrySet(Math.Max(lease.Bytes, (ProcessBytes + usedBytes) / MemoryPlan.BytesPerLeasedByte)))
        {
            throw SqlMemoryErrors.Denied(lease);
        }
    }

    public void Dispose()
    {
        Budget.Children.TryRemove(lease, out _);
        lease.Dispose();
    }

    private static long? TryLease(MemoryLease lease, long wantedBytes)
    {
        lock (Gate)
        {
            var bufferBytes = Math.Min(wantedBytes, Math.Max(MinBufferBytes, lease.Holder.Room));

            // Most queries need far less than their limit, so one may also start without it, and lease as it grows.
            var isLeased = lease.TrySet((ProcessBytes + bufferBytes) / MemoryPlan.BytesPerLeasedByte)
                || lease.TrySet(ProcessBytes / MemoryPlan.BytesPerLeasedByte);
            return isLeased ? bufferBytes : null;
        }
    }
}
