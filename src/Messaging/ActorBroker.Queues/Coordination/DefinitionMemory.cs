using ActorBroker.Model.Budgets;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Queues.Coordination;

/// <summary>Leases the memory of queues, exchanges and bindings for their creators. This class is thread-safe.</summary>
internal sealed class DefinitionMemory(ServiceContext context, TopologyStore store)
{
    private const int DefinitionBytes = 1536;

    /// <summary>A loaded queue with its actor and its client. Every node reserves it, because leaders can gather on one.</summary>
    private const int QueueBytes = 14 << 10;

    private readonly Lock gate = new();
    private readonly UserLeases leases = new(context.Memory, MemoryUse.Queues);
    private object? counted;

    /// <summary>Leases a definition until the next <see cref="Count"/>. Returns why it does not fit, or null.</summary>
    /// <param name="replaced">The definition's earlier version; null if it is new.</param>
    public string? Admit(Definition definition, Definition? replaced)
    {
        var (user, bytes) = CostOf(definition);
        bytes -= replaced is null ? 0 : CostOf(replaced).Bytes;
        lock (gate)
        {
            var shortage = bytes > 0 ? leases.FindShortage(user, bytes) : null;
            leases.Add(user, shortage is null ? bytes : 0);
            counted = null;
            return shortage;
        }
    }

    /// <summary>Counts the stored definitions, whatever the budget allows.</summary>
    public void Count()
    {
        lock (gate)
        {
            if (store.State.All is var all && all != counted)
            {
                counted = all;
                leases.Set(all.Values.Select(CostOf).AggregateBy(static one => one.User, 0L, static (sum, one) => sum + one.Bytes)
                    .ToDictionary());
            }
        }
    }

    public void Release() => leases.Release();

    private static (string User, long Bytes) CostOf(Definition definition) => definition switch
    {
        QueueDefinition queue => Cost(queue.Creator, queue.Arguments, QueueBytes + (DefinitionBytes * PartsOf(queue.Bus))),
        ExchangeDefinition exchange => Cost(exchange.Owner?.Principal, exchange.Arguments),
        BindingDefinition binding => Cost(binding.Owner?.Principal, binding.Arguments),
        PolicyDefinition or VirtualHostDefinition or RabbitUser or RabbitPermission => Cost(null, FieldTable.Empty),
        _ => (MemoryBudget.Node, 0),
    };

    private static int PartsOf(BusEntity? entity) => (entity?.Rules.Count ?? 0) + (entity?.Grid?.Filter?.Conditions?.Count ?? 0)
        + (entity?.Grid?.Filter?.EventTypes?.Count ?? 0) + (entity?.Grid?.Properties?.Count ?? 0);

    private static (string User, long Bytes) Cost(string? user, FieldTable arguments, long extraBytes = 0) => (
        user ?? MemoryBudget.Node,
        DefinitionBytes + extraBytes + (arguments.Count == 0 ? 0 : 2L * (MessageProperties.None with { Headers = arguments }).Footprint));
}
