using ActorBroker.Model.Budgets;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Engine.Scans;

internal static class SqlMemoryErrors
{
    /// <summary>Creates the error of a query that the node's memory budget holds back.</summary>
    public static SqlLimitException Denied(MemoryLease lease) =>
        new($"The query needs more memory, but {lease.Holder.Deny()}.") { Setting = MemoryPlan.Setting };
}
