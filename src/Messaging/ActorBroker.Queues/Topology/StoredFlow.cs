namespace ActorBroker.Queues.Topology;

internal enum FlowRole
{
    Binding,
    DeadLetters,
    AlternateExchange,
    Subscription,
    Forwarding,
    Policy,
}

/// <summary>A way in which a definition moves messages. Its user needs the permissions that it needed to set it up.</summary>
/// <param name="User">Null if release 0.5.0 has stored the definition.</param>
/// <param name="Reads">The topic name on which the user needs Read, if any.</param>
/// <param name="Writes">The topic name on which the user needs Write, if any.</param>
internal sealed record StoredFlow(FlowRole Kind, StoredUser? User, string? Reads, string? Writes)
{
    public const string DeadLetterPolicyKey = "dead-letter-exchange";

    public static IEnumerable<StoredFlow> Of(Definition definition, TopologyState state) => definition switch
    {
        BindingDefinition binding =>
        [
            new(FlowRole.Binding, binding.Owner, ResourceNames.OfExchange(binding.Source),
                binding.IsToQueue ? ResourceNames.OfQueue(binding.Target) : ResourceNames.OfExchange(binding.Target)),
        ],
        ExchangeDefinition { Name: var name } exchange when exchange.Arguments[Exchanges.AlternateArgument] is string alternate =>
        [
            new(FlowRole.AlternateExchange, exchange.Owner, ResourceNames.OfExchange(name),
                ResourceNames.OfExchange(name with { Name = alternate })),
        ],
        QueueDefinition { Bus: { } entity } => Of(entity, state),
        QueueDefinition { Name: var name } queue when queue.Arguments[QueueArguments.DeadLetterExchange] is string exchange =>
        [
            new(FlowRole.DeadLetters, queue.Owner, ResourceNames.OfQueue(name),
                exchange is "" && queue.Arguments[QueueArguments.DeadLetterRoutingKey] is string target
                    ? ResourceNames.OfQueue(name with { Name = target })
                    : ResourceNames.OfExchange(name with { Name = exchange })),
        ],
        PolicyDefinition policy when (policy.Settings[DeadLetterPolicyKey] ?? policy.Settings[Exchanges.AlternateArgument]) is not null =>
            [new(FlowRole.Policy, policy.Owner, null, null)],
        _ => [],
    };

    public static IEnumerable<StoredFlow> Of(BusEntity entity, TopologyState state)
    {
        if (entity.TopicPath is { } topic)
        {
            yield return new(FlowRole.Subscription, entity.Subscriber, ResourceOf(topic), null);
        }

        if (entity.ForwardTo is { } target)
        {
            yield return new(FlowRole.Forwarding, entity.Forwarder, ResourceOf(entity.Path), ResourceOf(target));
        }

        if (entity.Grid is { Destination: not GridDestination.Pull } grid)
        {
            yield return new(FlowRole.Forwarding, entity.Forwarder, ResourceOf(entity.Path), grid.Destination switch
            {
                GridDestination.ServiceBus => ResourceOf(grid.Target),
                GridDestination.EventHub => grid.Target,
                _ => null,
            });
        }

        if (entity.ForwardDeadLettersTo is { } letters)
        {
            yield return new(FlowRole.DeadLetters, entity.DeadLetterForwarder, ResourceOf(entity.Path), ResourceOf(letters));
        }

        string ResourceOf(string path) => ResourceNames.OfQueue(state.FindEntity(path)?.Name ?? BusEntity.NameOf(path));
    }

    /// <summary>Returns the flow's name in a sentence, without an article.</summary>
    public string Describe(Definition definition) => (definition, Kind) switch
    {
        (BindingDefinition binding, _) => $"binding '{binding.RoutingKey}' from {binding.Source.AsExchange} to '{binding.Destination}'",
        (ExchangeDefinition exchange, _) => $"alternate exchange of {exchange.Name.AsExchange}",
        (QueueDefinition queue, FlowRole.Subscription) => queue.Bus!.Description,
        (QueueDefinition queue, FlowRole.Forwarding) => $"forwarding of {queue.Bus!.Description}",
        (QueueDefinition queue, _) => $"dead-lettering of {queue.Bus?.Description ?? queue.Name.AsQueue}",
        (PolicyDefinition policy, _) => $"routing by policy '{policy.Name.Name}' in vhost '{policy.Name.VirtualHost}'",
        _ => definition.GetKey(),
    };
}
