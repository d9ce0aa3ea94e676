using ActorBroker.Model.Budgets;

namespace ActorBroker.Storage.Files;

/// <summary>Counts the producers that a node's logs remember against its budget. This class is thread-safe.</summary>
internal sealed class ProducerMemory(MemoryBudget budget)
{
    /// <summary>One producer in one log, with its place in the table.</summary>
    public const int EntryBytes = 160;

    private readonly MemoryHolder holder = budget.AccountOf(null)[MemoryUse.Producers];

    /// <summary>Gets whether the logs must forget idle producers. They may always have an eighth of the shared memory.</summary>
    public bool IsShort => holder.Room < 0 && holder.Bytes > budget.SharedBytes / 8;

    public MemoryLease Lease() => new(holder);

    public void OnForgotten(int entries)
    {
        budget.CountForgottenProducers(entries);
        holder.MarkHeldBack();
    }
}
