namespace ActorBroker.Model.Budgets;

/// <summary>What one principal holds on a node. This class is thread-safe.</summary>
internal sealed class MemoryAccount(MemoryBudget budget, string principal)
{
    private readonly MemoryHolder?[] holders = new MemoryHolder?[MemoryBudget.UseCount];
    private volatile KnownQuota? quota;
    private long bytes;
    private long sharedBytes;
    private int sockets;

    public MemoryBudget Budget => budget;

    public string Principal => principal;

    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Gets the account's part of <see cref="MemoryBudget.UsedBytes"/>.</summary>
    public long SharedBytes => Volatile.Read(ref sharedBytes);

    /// <summary>Gets the number of file descriptors that the principal's connections use.</summary>
    public int Sockets => Volatile.Read(ref sockets);

    public IEnumerable<MemoryHolder> Holders => holders.OfType<MemoryHolder>();

    /// <summary>Gets the bytes that the principal's quota leaves.</summary>
    public long QuotaRoom => Quota - Bytes ?? long.MaxValue;

    /// <summary>Gets the principal's quota in bytes; null if it has none.</summary>
    public long? Quota
    {
        get
        {
            var (source, known) = (budget.Quotas, quota);
            if (!ReferenceEquals(source, known?.Source))
            {
                var isUser = principal.StartsWith("User:", StringComparison.Ordinal);
                quota = known = new(source, isUser ? source?.Invoke(principal) : null);
            }

            return known?.Bytes;
        }
    }

    public MemoryHolder this[MemoryUse use] =>
        holders[(int)use] ?? Interlocked.CompareExchange(ref holders[(int)use], new(this, use), null) ?? holders[(int)use]!;

    public void CountSockets(int change) => Interlocked.Add(ref sockets, change);

    public void Add(MemoryUse use, long change)
    {
        Interlocked.Add(ref bytes, change);
        Interlocked.Add(ref sharedBytes, budget.IsExempt(use) ? 0 : change);
        budget.Add(use, change);
    }

    private sealed record KnownQuota(Func<string, long?>? Source, long? Bytes);
}
