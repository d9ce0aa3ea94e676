using ActorBroker.Model.Options;

namespace ActorBroker.Queues.Topology;

/// <summary>Creates or replaces a definition, or deletes it. Repeating a change has no further effect.</summary>
/// <param name="IfUnused">Whether an exchange is deleted only if it has no bindings.</param>
internal sealed record TopologyChange(Definition Definition, bool IsDeletion = false, bool IfUnused = false)
{
    /// <summary>Gets the revision of a Service Bus entity that the change updates; null if it creates the entity.</summary>
    public Guid? Replaces { get; init; }

    /// <summary>Gets whether an existing queue or exchange gets the owner of this definition.</summary>
    public bool SetsOwner { get; init; }
}

/// <summary>Decides a change against a state, and collects the records that store it. It does no I/O.</summary>
/// <param name="isTopicNameTaken">Returns whether a topic exists that a new queue must not adopt.</param>
internal sealed class TopologyEdit(TopologyState initial, QueueServiceOptions limits, Func<string, bool> isTopicNameTaken)
{
    public TopologyState State { get; private set; } = initial;

    /// <summary>Gets a check for whether the existing topic with a new queue's name was restored for that queue.</summary>
    public Func<QueueDefinition, bool> HasRestoredTopic { get; init; } = static _ => false;

    /// <summary>Gets the time from which a changed policy's TTL applies; null below services.version 1, where it applies to all.</summary>
    public long? PolicyTimeMs { get; init; }

    /// <summary>Gets the lookup of a principal's max_queues.</summary>
    public Func<string, long?> MaxQueuesOf { get; init; } = static _ => null;

    /// <summary>Gets the function that returns why the memory does not allow a definition, given its earlier version.</summary>
    public Func<Definition, Definition?, string?> FindShortage { get; init; } = static (_, _) => null;

    /// <summary>Gets the check for whether an operator has protected a queue's topic against deletion.</summary>
    public Func<string, bool> IsProtected { get; init; } = static _ => false;

    /// <summary>Gets the records, with null for a tombstone.</summary>
    public List<(string Key, Definition? Value)> Records { get; } = [];

    /// <exception cref="QueueException">The change is rejected, and the edit is unchanged.</exception>
    public void Apply(TopologyChange change)
    {
        var before = State;
        Decide(change);
        switch (change.SetsOwner ? before.All.GetValueOrDefault(change.Definition.GetKey()) : null, change.Definition)
        {
            case (QueueDefinition current, QueueDefinition wanted):
                Put(current with { Owner = wanted.Owner });
                break;
            case (ExchangeDefinition current, ExchangeDefinition wanted):
                Put(current with { Owner = wanted.Owner });
                break;
        }

        if (change.Definition is PolicyDefinition policy && PolicyTimeMs is { } nowMs)
        {
            TtlHistory.Record(before, State, policy.Name.VirtualHost, nowMs).ToList().ForEach(Put);
        }
    }

    private void Decide(TopologyChange change)
    {
        if (change.IsDeletion)
        {
            Delete(change);
            return;
        }

        switch (change.Definition)
        {
            case VirtualHostDefinition host:
                CheckLimit(!State.HasVirtualHost(host.Name), State.VirtualHosts.Count, limits.MaxExchanges, "exchanges");
                Put(host);
                break;
            case ExchangeDefinition exchange:
                Declare(exchange);
                break;
            case QueueDefinition { Kind.HasBusOperations: true } entity:
                DeclareEntity(entity, change.Replaces);
                break;
            case QueueDefinition { WasConsumed: true } queue:
                Put((State.Contains(queue) ? State.Queues[queue.Name] : throw QueueException.NoQueue(queue.Name)) with
                {
                    WasConsumed = true,
                });
                break;
            case QueueDefinition queue:
                Declare(queue);
                break;
            case BindingDefinition binding:
                Bind(binding);
                break;
            case PolicyDefinition policy:
                RequireHost(policy.Name.VirtualHost);
                policy = policy with { IsTyped = true };
                Policies.Validate(policy);
                CheckLimit(!State.AllPolicies.ContainsKey(policy.Name), State.AllPolicies.Count, limits.MaxExchanges, "exchanges");
                Put(policy);
                break;
            case RabbitUser user:
                Put(user);
                break;
            case RabbitPermission permission:
                RequireHost(permission.VirtualHost);
                Put(permission);
                break;
        }
    }

    private static void CheckLimit(bool isNew, int count, int limit, string setting)
    {
        if (isNew && count >= limit)
        {
            throw QueueException.Invalid($"the cluster has reached the limit of {limit} (queues.max-{setting})");
        }
    }

    private void Declare(ExchangeDefinition exchange)
    {
        RequireHost(exchange.Name.VirtualHost);
        Exchanges.Validate(exchange);
        if (State.FindExchange(exchange.Name) is { } current)
        {
            Exchanges.CheckEquivalent(current, exchange);
            return;
        }

        CheckLimit(isNew: true, State.DeclaredExchanges.Count, limits.MaxExchanges, "exchanges");
        Put(exchange);
    }

    private void Declare(QueueDefinition queue)
    {
        if (State.Queues.TryGetValue(queue.Name, out var current))
        {
            QueueArguments.CheckEquivalent(current, queue);
            return;
        }

        if (queue.Kind.IsInternal)
        {
            Put(State.Removals.Contains(queue.Topic!)
                ? throw new QueueException(QueueError.Unavailable, $"topic {queue.Topic} is still being deleted")
                : queue);
            return;
        }

        RequireHost(queue.Name.VirtualHost);
        QueueArguments.Validate(queue);
        CheckLimit(isNew: true, State.Queues.Count, limits.MaxQueues, "queues");
        if (queue.Creator is { } creator && MaxQueuesOf(creator) is { } limit && State.QueueCounts.GetValueOrDefault(creator) >= limit)
        {
            throw QueueException.OverLimit(queue, $"{creator} has reached its max_queues of {limit}. Delete some, or raise the quota");
        }

        var isTaken = queue.Topic is { } topic
            && (State.QueuesByTopic.ContainsKey(topic) || State.Removals.Contains(topic)
                || (isTopicNameTaken(topic) && !HasRestoredTopic(queue)));
        Put(isTaken ? queue with { Topic = ResourceNames.Alternative(queue) } : queue);
    }

    private void DeclareEntity(QueueDefinition entity, Guid? replaces)
    {
        var (settings, current) = (entity.Bus!, State.Queues.GetValueOrDefault(entity.Name));
        if (replaces is null ? current?.Id == entity.Id : current?.Bus?.Revision == settings.Revision)
        {
            return;
        }

        if (replaces is not null)
        {
            Put(current?.Id != entity.Id ? throw QueueException.NoEntity(settings.Path)
                : current.Bus!.Revision == replaces ? current with { Bus = settings }
                : throw new QueueException(QueueError.ResourceLocked, $"The {settings.Description} was changed by another request."));
        }
        else if (current is not null)
        {
            throw new QueueException(QueueError.AlreadyExists, $"The messaging entity '{settings.Path}' already exists.");
        }
        else
        {
            Declare(settings.TopicPath is { } topic && State.FindEntity(topic)?.Bus?.Kind != BusKind.Topic
                ? throw QueueException.NoEntity(topic)
                : entity);
        }
    }

    private void Bind(BindingDefinition binding)
    {
        var source = State.FindExchange(binding.Source) ?? throw QueueException.NoExchange(binding.Source);
        if (binding.IsToQueue ? !State.Queues.ContainsKey(binding.Target) : State.FindExchange(binding.Target) is null)
        {
            throw binding.IsToQueue ? QueueException.NoQueue(binding.Target) : QueueException.NoExchange(binding.Target);
        }

        if (Exchanges.RoutingTypeOf(source) == Exchanges.Headers && binding.Arguments.TryGet(BindingSet.MatchArgument, out var mode)
            && mode is not ("all" or "any" or "all-with-x" or "any-with-x"))
        {
            throw QueueException.Invalid($"Invalid x-match field value {mode}; expected all, any, all-with-x, or any-with-x");
        }

        if (Exchanges.RoutingTypeOf(source) == Exchanges.ConsistentHash && HashRouting.WeightOf(binding) <= 0)
        {
            throw QueueException.Invalid($"The binding key must be an integer greater than 0: '{binding.RoutingKey}'");
        }

        var current = State.All.GetValueOrDefault(binding.GetKey()) as BindingDefinition;
        CheckLimit(current is null, State.BindingCount, limits.MaxBindings, "bindings");
        if (current is null || current.Owner != binding.Owner)
        {
            Put(binding with { Start = current?.Start ?? binding.Start });
        }
    }

    private void Delete(TopologyChange change)
    {
        switch (State.All.GetValueOrDefault(change.Definition.GetKey()))
        {
            case QueueDefinition queue when queue.Id != ((QueueDefinition)change.Definition).Id:
                break;
            case ExchangeDefinition exchange when change.IfUnused && State.BindingsBySource.ContainsKey(exchange.Name):
                throw QueueException.Invalid($"{exchange.Name.AsExchange} in use");
            case { } found:
                DemandUnprotected(found);
                Remove(found);
                break;
        }
    }

    /// <summary>Checks a queue, and those that would be deleted with a virtual host or a Service Bus topic.</summary>
    private void DemandUnprotected(Definition definition)
    {
        foreach (var queue in DependentsOf(definition).Prepend(definition).OfType<QueueDefinition>())
        {
            if (queue.Topic is { } topic && IsProtected(topic))
            {
                throw QueueException.Protected(queue);
            }
        }
    }

    /// <summary>Removes a definition with everything that depends on it. Auto-delete exchanges can form long chains.</summary>
    private void Remove(Definition first)
    {
        for (var pending = new Queue<Definition>([first]); pending.TryDequeue(out var definition);)
        {
            var key = definition.GetKey();
            if (!State.All.ContainsKey(key))
            {
                continue;
            }

            State = State.Without(key);
            Records.Add((key, null));
            if (definition is QueueDefinition { Topic: { } topic })
            {
                Put(new TopicRemoval(topic));
            }

            foreach (var dependent in DependentsOf(definition))
            {
                pending.Enqueue(dependent);
            }
        }
    }

    private IEnumerable<Definition> DependentsOf(Definition removed) => removed switch
    {
        VirtualHostDefinition host => State.All.Values.Where(definition => host.Name == definition switch
        {
            ExchangeDefinition exchange => exchange.Name.VirtualHost,
            QueueDefinition queue => queue.Name.VirtualHost,
            BindingDefinition binding => binding.Source.VirtualHost,
            PolicyDefinition policy => policy.Name.VirtualHost,
            RabbitPermission permission => permission.VirtualHost,
            _ => null,
        }),
        RabbitUser user => State.Permissions.Values.Where(permission => permission.User == user.Name),
        ExchangeDefinition exchange => State.BindingsFrom(exchange.Name).Concat(State.BindingsTo(exchange.Name, isQueue: false)),
        QueueDefinition queue => State.BindingsTo(queue.Name, isQueue: true).Concat<Definition>(State.SubscriptionsOf(queue.Name)),
        BindingDefinition { Source: var name } when !State.BindingsBySource.ContainsKey(name)
            && State.DeclaredExchanges.GetValueOrDefault(name) is { IsAutoDelete: true } source => [source],
        _ => [],
    };

    private void RequireHost(string name)
    {
        if (!State.HasVirtualHost(name))
        {
            throw QueueException.NoVirtualHost(name);
        }
    }

    private void Put(Definition definition)
    {
        if (FindShortage(definition, State.All.GetValueOrDefault(definition.GetKey())) is { } shortage)
        {
            throw definition is QueueDefinition queue ? QueueException.OverLimit(queue, shortage) : QueueException.Invalid(shortage);
        }

        var key = definition.GetKey();
        State = State.With(key, definition);
        Records.Add((key, definition));
    }
}
