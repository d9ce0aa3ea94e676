using ActorBroker.Metadata;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Server;

/// <summary>Leases the memory of the cluster's ACLs, which every node holds, and rejects new ones that would not fit.</summary>
internal sealed class AclMemory : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Func<AclTable> findAcls;
    private readonly UserLeases leases;
    private readonly ITimer timer;

    public AclMemory(Func<AclTable> findAcls, MemoryBudget budget, TimeProvider time)
    {
        this.findAcls = findAcls;
        leases = new(budget, MemoryUse.Acls);
        timer = time.CreateTimer(_ => Count(), null, TimeSpan.Zero, Interval);
    }

    /// <summary>Returns why a command's new ACLs do not fit; null if they do, or if it has none.</summary>
    public string? Admit(ControllerCommand command)
    {
        if (command is not CreateAcls create)
        {
            return null;
        }

        var stored = Count();
        var bytes = create.Acls.Sum(one => stored.Contains(one.Acl) ? 0 : AclTable.EstimateBytes(one.Acl));
        return bytes > 0 && leases.FindShortage(null, bytes) is { } shortage ? $"The new ACLs do not fit: {shortage}." : null;
    }

    public void Dispose()
    {
        timer.Dispose();
        leases.Release();
    }

    private AclTable Count()
    {
        var acls = findAcls();
        leases.Set(new() { [MemoryBudget.Node] = acls.Bytes });
        return acls;
    }
}
