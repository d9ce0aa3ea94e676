using ActorBroker.Client;
using ActorBroker.Queues.Coordination;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Entities;

/// <summary>Finds, creates, changes and deletes Service Bus entities as one user. This class is thread-safe.</summary>
/// <remarks>Paths ignore case. Every operation checks the user's ACLs, and fails with a <see cref="QueueException"/>.</remarks>
internal sealed class EntityDirectory(QueueService service, Caller caller)
{
    private readonly QueuePermissions permissions = new(caller, service.Context.Node, service.Topology);
    private readonly QueueMutations mutations = new(service.Context, caller);
    private readonly StoredUser user = StoredUser.Of(caller, service.Context.Node);

    /// <summary>Opens an entity, or any other queue that is not exclusive; null if it does not exist.</summary>
    /// <param name="operation">What the user must be allowed to do, whether or not it exists.</param>
    public async ValueTask<EntityHandle?> OpenAsync(string path, AclOperation operation)
    {
        var queue = (await service.Topology.GetCurrentAsync().ConfigureAwait(false)).FindEntity(path);
        permissions.DemandQueue(operation, queue?.Name ?? BusEntity.NameOf(path));
        return queue is null ? null : queue.Connection is null ? new(service, permissions, queue) : throw QueueArguments.Locked(queue);
    }

    /// <summary>Returns an entity; null if it does not exist.</summary>
    public async ValueTask<QueueDefinition?> FindAsync(string path, AclOperation operation = AclOperation.Describe)
    {
        permissions.DemandQueue(operation, BusEntity.NameOf(path));
        return (await service.Topology.GetCurrentAsync().ConfigureAwait(false)).FindEntity(path) is { Kind.HasBusOperations: true } entity
            ? entity
            : null;
    }

    /// <summary>Returns the Service Bus entities of a kind that the user may describe, ordered by name.</summary>
    /// <param name="topic">The topic whose subscriptions are listed.</param>
    public async ValueTask<List<QueueDefinition>> ListAsync(BusKind kind, string? topic = null)
    {
        var state = await service.Topology.GetCurrentAsync().ConfigureAwait(false);
        return
        [
            .. (topic is null ? state.Queues.Values : state.SubscriptionsOf(BusEntity.NameOf(topic)))
                .Where(queue => queue.Bus is { Grid: null } entity && entity.Kind == kind)
                .Where(queue => permissions.AllowsQueue(AclOperation.Describe, queue.Name))
                .OrderBy(static queue => queue.Name.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns the exact counts of an entity that was found or listed.</summary>
    public async Task<BusCounts> CountAsync(QueueDefinition entity) =>
        (await service.Outlets.Queues.Of(entity).CallAsync(new DescribeQueue(IsUse: false)).ConfigureAwait(false)).Stats![0].Bus!;

    /// <summary>Creates an entity. It sets the revision, the secret and the times. A subscription has only the given rules.</summary>
    public async Task<QueueDefinition> CreateAsync(BusEntity settings)
    {
        var (name, nowMs) = (BusEntity.NameOf(settings.Path), service.Shared.NowMs);
        permissions.DemandQueue(AclOperation.Create, name);
        var state = await service.Topology.GetCurrentAsync().ConfigureAwait(false);
        if (settings.TopicPath is { } topic)
        {
            permissions.DemandQueue(AclOperation.Read, BusEntity.NameOf(topic));
        }

        settings = settings with { Revision = Guid.NewGuid(), Secret = Guid.NewGuid(), CreatedMs = nowMs, UpdatedMs = nowMs };
        Check(settings, null, state);
        var wanted = new QueueDefinition(
            name, Guid.NewGuid(), true, false, FieldTable.Empty, Topic: ResourceNames.OfQueue(name))
        {
            Bus = WithUsers(settings, null, state),
            Creator = user.IsNode ? null : caller.Principal,
        };
        if (!state.Queues.ContainsKey(name))
        {
            await mutations.AwaitCreationAsync(wanted).ConfigureAwait(false);
        }

        var created = (await service.Topology.ChangeAsync(new(wanted)).ConfigureAwait(false)).Queues.GetValueOrDefault(name) ?? wanted;
        caller.AuditChange($"Topic:{created.Topic}", $"created for {settings.Description}");
        AuditAccess(created, null);
        await (settings.IdleTimeoutMs is null ? Task.CompletedTask : NotifyAsync(created)).ConfigureAwait(false);
        return created;
    }

    /// <summary>Changes an entity's settings or rules. The function is called again after a concurrent change.</summary>
    public async Task<QueueDefinition> UpdateAsync(string path, Func<BusEntity, BusEntity> change)
    {
        while (true)
        {
            var current = await FindAsync(path, AclOperation.Alter).ConfigureAwait(false) ?? throw QueueException.NoEntity(path);
            var (before, after) = (current.Bus!, change(current.Bus!));
            var isOnlyRules = after with { Rules = before.Rules } == before;
            after = after with
            {
                Path = before.Path, Secret = before.Secret, CreatedMs = before.CreatedMs, Revision = Guid.NewGuid(),
                UpdatedMs = isOnlyRules ? before.UpdatedMs : service.Shared.NowMs,
            };
            Check(after, before, service.Topology.State);
            var updated = current with { Bus = WithUsers(after, before, service.Topology.State) };
            try
            {
                await service.Topology.ChangeAsync(new(updated) { Replaces = before.Revision }).ConfigureAwait(false);
            }
            catch (QueueException error) when (error.Kind == QueueError.ResourceLocked)
            {
                // The other change may not have reached this node yet.
                await service.Topology.Topic.ReadAsync(service.Context.Stopping).ConfigureAwait(false);
                continue;
            }

            caller.AuditChange($"Topic:{current.Topic}", $"changed {after.Description}");
            AuditAccess(updated, before);
            await (isOnlyRules ? Task.CompletedTask : NotifyAsync(updated)).ConfigureAwait(false);
            return updated;
        }
    }

    /// <summary>Deletes an entity with its messages, and a topic with its subscriptions.</summary>
    public async Task DeleteAsync(string path)
    {
        var entity = await FindAsync(path, AclOperation.Delete).ConfigureAwait(false) ?? throw QueueException.NoEntity(path);
        await service.Outlets.Queues.ForgetAsync(entity, StoreExit.Requested).ConfigureAwait(false);
        caller.AuditChange($"Topic:{entity.Topic}", "deleted");
        await mutations.CountDeletionAsync(entity).ConfigureAwait(false);
    }

    /// <summary>Gives this user the flows that it sets up, and those that have no creator or have stopped, if it may run them.</summary>
    private BusEntity WithUsers(BusEntity entity, BusEntity? before, TopologyState state)
    {
        var earlier = before is null ? [] : StoredFlow.Of(before, state).ToList();
        var users = StoredFlow.Of(entity, state).ToDictionary(
            static flow => flow.Kind,
            flow => earlier.Find(one => one.Kind == flow.Kind && one.Writes == flow.Writes) is { } same
                ? service.Topology.Access.ChooseUser(same, user)
                : user);
        return entity with
        {
            Subscriber = users.GetValueOrDefault(FlowRole.Subscription),
            Forwarder = users.GetValueOrDefault(FlowRole.Forwarding),
            DeadLetterForwarder = users.GetValueOrDefault(FlowRole.DeadLetters),
        };
    }

    /// <summary>Records changes of where an entity's messages go, and of its keys.</summary>
    private void AuditAccess(QueueDefinition queue, BusEntity? before)
    {
        var entity = queue.Bus!;
        if ((entity.ForwardTo, entity.ForwardDeadLettersTo) != (before?.ForwardTo, before?.ForwardDeadLettersTo))
        {
            caller.AuditChange(
                $"Topic:{queue.Topic}", $"forwards to '{entity.ForwardTo}', dead letters to '{entity.ForwardDeadLettersTo}'");
        }

        if (entity.Grid is { Destination: not GridDestination.Pull } grid && grid.Target != before?.Grid?.Target)
        {
            caller.AuditChange($"Topic:{queue.Topic}", $"delivers to '{grid.Target}'");
        }

        foreach (var rule in before?.Rules.Except(entity.Rules) ?? [])
        {
            caller.AuditChange($"Topic:{queue.Topic}", $"removed the rule '{rule.Name}'");
        }

        foreach (var rule in entity.Rules.Except(before?.Rules ?? []))
        {
            caller.AuditChange($"Topic:{queue.Topic}", $"added the rule '{rule.Name}': {rule.Sql?.Text ?? "a correlation filter"}");
        }

        if (!(entity.Keys ?? []).SequenceEqual(before?.Keys ?? []))
        {
            var keys = (entity.Keys ?? []).Select(static one => $"{one.Key.Name} ({one.Key.Rights})");
            caller.AuditChange($"Topic:{queue.Topic}", $"changed its keys to [{string.Join(", ", keys)}]");
        }
    }

    /// <summary>Gives the entity a turn. One that is unavailable reads its settings when it is loaded.</summary>
    private async Task NotifyAsync(QueueDefinition entity) =>
        await ((Task)CountAsync(entity)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Checks new or changed settings against a state, and whether the user may set up their forwarding.</summary>
    public void Check(BusEntity settings, BusEntity? before, TopologyState state)
    {
        var frozen = before is null ? null
            : settings.Kind != before.Kind || (settings.Grid is null) != (before.Grid is null) ? "kind"
            : settings.RequiresSession != before.RequiresSession ? "RequiresSession"
            : settings.DetectsDuplicates != before.DetectsDuplicates ? "RequiresDuplicateDetection"
            : null;
        if (frozen is not null)
        {
            throw QueueException.Invalid($"The {frozen} of the {before!.Description} cannot be changed. Create another entity instead.");
        }

        // The service forwards the messages, so the user must be allowed to move them.
        foreach (var target in new[] { settings.ForwardTo, settings.ForwardDeadLettersTo }.Except(
            [before?.ForwardTo, before?.ForwardDeadLettersTo]))
        {
            if (target is not null)
            {
                permissions.DemandQueue(AclOperation.Read, BusEntity.NameOf(settings.Path));
                permissions.DemandQueue(AclOperation.Write, state.FindEntity(target)?.Name ?? BusEntity.NameOf(target));
            }
        }

        BusEntityRules.Validate(settings, state);
        if (settings.Grid is { } grid)
        {
            CheckGrid(settings, grid, before?.Grid, state);
        }
        else
        {
            TierLimits.Of(service.Context.Options)?.CheckEntity(settings, before, state);
        }

        foreach (var rule in settings.Rules.Except(before?.Rules ?? []))
        {
            RuleEvaluator.Validate(BusEntityRules.FindNameProblem(rule.Name) is { } problem
                ? throw QueueException.Invalid($"Invalid rule '{rule.Name}': {problem}.")
                : rule);
        }

        if (settings.Rules.CountBy(static rule => rule.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(static one => one.Value > 1)
            .Key
            is { } repeated)
        {
            throw new QueueException(QueueError.AlreadyExists, $"The messaging entity '{settings.Path}/Rules/{repeated}' already exists.");
        }
    }

    private void CheckGrid(BusEntity settings, GridSettings grid, GridSettings? before, TopologyState state)
    {
        if (service.Context.ServicesVersion < GridSettings.MinVersion)
        {
            throw QueueException.Invalid($"Event Grid needs the feature services.version {GridSettings.MinVersion}. Finalize the upgrade.");
        }

        var isSameDestination = (grid.Destination, grid.Target, grid.Query) == (before?.Destination, before?.Target, before?.Query)
            && (grid.Properties ?? []).SequenceEqual(before?.Properties ?? []);
        if (!isSameDestination && StoredFlow.Of(settings, state).FirstOrDefault(static one => one.Kind == FlowRole.Forwarding) is { } flow)
        {
            permissions.DemandQueue(AclOperation.Read, BusEntity.NameOf(settings.Path));
            if (flow.Writes is { } resource)
            {
                caller.Demand(AclOperation.Write, AclResourceType.Topic, resource);
            }
        }

        // Without a handshake, the node would post a user's data to any server that it can reach.
        if (grid.SkipsHandshake && !(isSameDestination && before!.SkipsHandshake) && !permissions.MayAlterCluster)
        {
            throw new QueueException(
                QueueError.AccessRefused, "A webhook without a handshake needs Alter on the cluster. Set disableValidation to false.");
        }
    }
}
