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
    private readonly MemoryBudget budget;

    /// <summary>The ACLs that users with a memory quota have created through this node. The others count for the node.</summary>
    private readonly Dictionary<Guid, (string Principal, long Bytes)> created = [];
    private readonly Dictionary<string, long> bytesByUser = [];
    private AclTable? checkedTable;

    public AclMemory(Func<AclTable> findAcls, MemoryBudget budget, TimeProvider time)
    {
        this.findAcls = findAcls;
        this.budget = budget;
        leases = new(budget, MemoryUse.Acls);
        timer = time.CreateTimer(_ => ForgetDeleted(), null, TimeSpan.Zero, Interval);
    }

    /// <summary>Returns why a command's new ACLs do not fit; null if they do, or if it has none.</summary>
    /// <param name="principal">The user whose limit to check; null for the node's.</param>
    public string? Admit(ControllerCommand command, string? principal = null)
    {
        if (command is not CreateAcls create)
        {
            return null;
        }

        var stored = Count();
        var bytes = create.Acls.Sum(one => stored.Contains(one.Acl) ? 0 : AclTable.EstimateBytes(one.Acl));
        return bytes > 0 && leases.FindShortage(principal, bytes) is { } shortage ? $"The new ACLs do not fit: {shortage}." : null;
    }

    /// <summary>Counts the ACLs that a command has created against their creator's quota, if it has one.</summary>
    public void Charge(CreateAcls command, string principal)
    {
        if (budget.AccountOf(principal).Quota is null)
        {
            return;
        }

        lock (created)
        {
            var stored = findAcls();
            checkedTable = null;
            foreach (var one in command.Acls.Where(one => stored.HasId(one.Id)))
            {
                created[one.Id] = (principal, AclTable.EstimateBytes(one.Acl));
                bytesByUser[principal] = bytesByUser.GetValueOrDefault(principal) + created[one.Id].Bytes;
            }

            Count();
        }
    }

    public void Dispose()
    {
        timer.Dispose();
        leases.Release();
    }

    private void ForgetDeleted()
    {
        lock (created)
        {
            var acls = findAcls();
            if (!ReferenceEquals(acls, checkedTable))
            {
                checkedTable = acls;
                foreach (var (id, (principal, bytes)) in created.Where(one => !acls.HasId(one.Key)))
                {
                    created.Remove(id);
                    bytesByUser[principal] -= bytes;
                }

                Count();
            }
        }
    }

    private AclTable Count()
    {
        lock (created)
        {
            var acls = findAcls();
            leases.Set(new(bytesByUser) { [MemoryBudget.Node] = Math.Max(0, acls.Bytes - bytesByUser.Values.Sum()) });
            return acls;
        }
    }
}
