namespace ActorBroker.Model.Budgets;

/// <summary>A lease for each principal that has stored objects of one kind. This class is thread-safe.</summary>
internal sealed class UserLeases(MemoryBudget budget, MemoryUse use)
{
    private readonly Dictionary<string, MemoryLease> leases = [];
    private bool isReleased;

    public bool Fits(string? principal, long bytes) => bytes <= budget.AccountOf(principal)[use].Room;

    /// <summary>Returns why a principal may not have more; null if it may.</summary>
    public string? FindShortage(string? principal, long bytes) =>
        Fits(principal, bytes) ? null : budget.AccountOf(principal)[use].Deny();

    /// <summary>Counts objects that exist or have ended, whatever the budget allows.</summary>
    public void Add(string? principal, long change)
    {
        principal ??= MemoryBudget.Node;
        lock (leases)
        {
            if (isReleased || change == 0)
            {
                return;
            }

            var lease = leases.GetValueOrDefault(principal) ?? (leases[principal] = budget.Lease(principal, use));
            lease.Add(change);
            if (lease.Bytes == 0)
            {
                leases.Remove(principal);
            }
        }
    }

    /// <summary>Replaces all counts.</summary>
    public void Set(Dictionary<string, long> totals)
    {
        lock (leases)
        {
            foreach (var principal in leases.Keys.Union(totals.Keys).ToList())
            {
                Add(principal, totals.GetValueOrDefault(principal) - (leases.GetValueOrDefault(principal)?.Bytes ?? 0));
            }
        }
    }

    /// <summary>Returns all memory, and ignores later changes.</summary>
    public void Release()
    {
        lock (leases)
        {
            Set([]);
            isReleased = true;
        }
    }
}
