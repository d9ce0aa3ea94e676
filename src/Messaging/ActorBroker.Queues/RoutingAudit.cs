using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues;

/// <summary>Describes changes of exchanges and bindings for the audit log, under the names by which ACLs refer to them.</summary>
internal static class RoutingAudit
{
    public static bool Exists(TopologyState state, Definition definition) => definition is BindingDefinition binding
        ? state.BindingsBySource.GetValueOrDefault(binding.Source)?.ByRoutingKey.GetValueOrDefault(binding.RoutingKey)
            ?.ContainsKey(binding.GetKey()) == true
        : state.FindExchange(((ExchangeDefinition)definition).Name) is not null;

    public static void Record(Caller caller, TopologyChange change)
    {
        if (change.Definition is BindingDefinition binding)
        {
            var target = binding.IsToQueue ? binding.Target.AsQueue : binding.Target.AsExchange;
            Add(binding.Source, $"{(change.IsDeletion ? "unbound" : "bound")} {target} with the key '{binding.RoutingKey}'");
        }
        else if (change.Definition is ExchangeDefinition { Name: var name } exchange)
        {
            var alternate = exchange.Arguments[Exchanges.AlternateArgument] is string other ? $", with the alternate '{other}'" : "";
            Add(name, change.IsDeletion ? $"deleted {name.AsExchange}" : $"created {exchange.Type} {name.AsExchange}{alternate}");
        }

        void Add(EntityName exchange, string details) => caller.AuditChange($"Topic:{ResourceNames.OfExchange(exchange)}", details);
    }
}
