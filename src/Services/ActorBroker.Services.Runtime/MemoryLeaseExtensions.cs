using ActorBroker.Model.Budgets;

namespace ActorBroker.Services.Runtime;

internal static class MemoryLeaseExtensions
{
    /// <summary>Grows a lease for a request.</summary>
    /// <exception cref="ServiceException">The user holds too much memory (429).</exception>
    public static void Demand(this MemoryLease lease, long bytes)
    {
        if (!lease.TryAdd(bytes))
        {
            throw new ServiceException(429, "TOO_MANY_REQUESTS", $"The request needs {MemoryReport.Format(bytes)}: {lease.Holder.Deny()}.");
        }
    }
}
