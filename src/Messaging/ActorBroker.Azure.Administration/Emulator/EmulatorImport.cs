using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Azure.Administration.Settings;
using ActorBroker.Client;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Azure.Administration.Emulator;

internal enum ImportOutcome
{
    Created,
    Updated,
    Unchanged,
    Rejected,
}

/// <param name="Detail">The reason for a rejection, or what an update changes.</param>
internal sealed record ImportedItem(string Kind, string Name, ImportOutcome Outcome, string? Detail = null)
{
    /// <summary>Gets the URL to which the publishers of an Event Grid topic send.</summary>
    public string? Url { get; init; }

    public string? Warning { get; init; }
}

/// <summary>Creates the entities and hubs of an emulator's Config.json, and updates those that exist. It deletes no entity.</summary>
internal sealed class EmulatorImport
{
    /// <summary>Concurrent changes share a write of the state topic.</summary>
    private const int MaxConcurrentChanges = 32;

    private readonly QueueService service;
    private readonly Caller caller;
    private readonly EntityDirectory directory;
    private readonly EntitySettings settings;
    private readonly List<EmulatorItem> items;
    private readonly ImportedItem?[] results;

    /// <summary>The definitions as a dry run would leave them; null in a real import.</summary>
    private TopologyEdit? trial;

    /// <exception cref="QueueException">The file is malformed, or the user may not create one of its entities.</exception>
    public EmulatorImport(QueueService service, Caller caller, ReadOnlyMemory<byte> file)
        : this(service, caller, new EmulatorConfig(new(service.Context.Options), service.Shared.NowMs), file)
    {
    }

    /// <exception cref="QueueException">The user may not create one of the entities.</exception>
    public EmulatorImport(QueueService service, Caller caller, List<EmulatorItem> items)
    {
        (this.service, this.caller, directory, settings) =
            (service, caller, new(service, caller), new(service.Context.Options));
        this.items = items;
        results = new ImportedItem?[items.Count];
        foreach (var entity in items.OfType<EmulatorEntity>())
        {
            new QueuePermissions(caller).DemandQueue(AclOperation.Create, BusEntity.NameOf(entity.Name));
        }
    }

    private EmulatorImport(QueueService service, Caller caller, EmulatorConfig config, ReadOnlyMemory<byte> file)
        : this(service, caller, config.Read(file)) => Unused = config.Unused;

    /// <inheritdoc cref="EmulatorConfig.Unused"/>
    public IReadOnlyList<string> Unused { get; } = [];

    public (long Done, long Total) Progress => (results.Count(static result => result is not null), results.Length);

    private TopologyState State => trial?.State ?? service.Topology.State;

    /// <summary>Imports each item that it can, and returns the results in the order of the file.</summary>
    public async Task<ImportedItem[]> RunAsync(bool isDryRun, CancellationToken cancellation)
    {
        trial = isDryRun ? new(await service.Topology.GetCurrentAsync(), service.Shared.Options, static _ => false) : null;
        var options =
            new ParallelOptions { MaxDegreeOfParallelism = isDryRun ? 1 : MaxConcurrentChanges, CancellationToken = cancellation };
        var (pending, started) = (Enumerable.Range(0, items.Count).ToList(), new Dictionary<int, ImportedItem>());
        while (pending.Count > 0)
        {
            // An entity needs its topic and the targets of its forwarding.
            var missing = pending.Where(index => items[index] is EmulatorEntity && !started.ContainsKey(index))
                .Select(index => items[index].Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
            var ready = pending.FindAll(index => (items[index] as EmulatorEntity)?.Entity is not { } entity
                || !new[] { entity.TopicPath, entity.ForwardTo, entity.ForwardDeadLettersTo }.OfType<string>()
                    .Except([entity.Path], StringComparer.OrdinalIgnoreCase).Any(missing.Contains));
            if (ready is [])
            {
                // The entities forward in a circle, so one of them must first exist without its forwarding.
                var index = pending.Where(one => !started.ContainsKey(one)).MinBy(one => ((EmulatorEntity)items[one]).Entity.Kind);
                var first = (EmulatorEntity)items[index];
                started[index] = await ImportAsync(
                    new EmulatorEntity(first.Entity with { ForwardTo = null, ForwardDeadLettersTo = null }, [], null));
            }

            await Parallel.ForEachAsync(ready, options, async (index, _) => results[index] =
                (await ImportAsync(items[index]), started.GetValueOrDefault(index)) switch
                {
                    ({ Outcome: ImportOutcome.Updated }, { Outcome: ImportOutcome.Created } created) => created,
                    ({ Outcome: ImportOutcome.Rejected } rejected, { Outcome: ImportOutcome.Created }) =>
                        rejected with { Detail = $"{rejected.Detail} The entity was created without its forwarding." },
                    var (result, _) => result,
                });
            pending.RemoveAll(index => results[index] is not null);
        }

        return results!;
    }

    private static bool AreEqual(BusRule one, BusRule other) =>
        (one.Name, one.Sql?.Text, one.Action?.Text) == (other.Name, other.Sql?.Text, other.Action?.Text)
        && FieldTable.AreEqual(one.Sql?.Parameters ?? FieldTable.Empty, other.Sql?.Parameters ?? FieldTable.Empty)
        && FieldTable.AreEqual(one.Action?.Parameters ?? FieldTable.Empty, other.Action?.Parameters ?? FieldTable.Empty)
        && (one.Correlation, other.Correlation) switch
        {
            ({ } left, { } right) =>
                left with { Properties = right.Properties } == right && FieldTable.AreEqual(left.Properties, right.Properties),
            var (left, right) => left == right,
        };

    private async Task<ImportedItem> ImportAsync(EmulatorItem item)
    {
        try
        {
            var (outcome, detail) = item switch
            {
                EmulatorEntity entity => await ImportEntityAsync(entity),
                EmulatorHub hub => await ImportHubAsync(hub),
                _ => (ImportOutcome.Rejected, ((InvalidItem)item).Reason),
            };
            var grid = item is EmulatorEntity { Entity: { Grid: not null } declared } && outcome != ImportOutcome.Rejected
                ? declared : null;
            return new(item.Kind, item.Name, outcome, detail)
            {
                Url = grid?.Kind == BusKind.Topic ? GridUrls.OfTopic(service.Context, GridSettings.NamesOf(grid).Topic) : null,
                Warning = grid is null ? null : new GridChange(grid, service.Context).FindWarning(State),
            };
        }
        catch (Exception error) when (error is ServiceException or KafkaException or EncryptionException)
        {
            return new(item.Kind, item.Name, ImportOutcome.Rejected, error.Message);
        }
    }

    private async Task<(ImportOutcome, string?)> ImportEntityAsync(EmulatorEntity item)
    {
        var (wanted, found) = (item.Entity, await directory.FindAsync(item.Name));
        var grid = wanted.Grid is null ? null : new GridChange(wanted, service.Context);
        if ((trial is null ? found : trial.State.FindEntity(item.Name)) is not { Bus: { } current } definition)
        {
            wanted = grid?.Apply(null, State) ?? wanted;
            await (trial is null ? directory.CreateAsync(wanted) : TryAsync(wanted, null));
            return (ImportOutcome.Created, null);
        }

        if (current.Kind != wanted.Kind || (current.Grid is null) != (grid is null))
        {
            return (ImportOutcome.Rejected, $"The {current.Description} has the same name.");
        }

        var changed = Merge(current);
        var (before, after) = (settings.Read(current), settings.Read(changed));
        var differences = grid is not null ? GridChange.Compare(current, changed) :
        [
            .. before.Keys.Union(after.Keys).Where(name => before.GetValueOrDefault(name) != after.GetValueOrDefault(name)),
            .. changed.Rules.SequenceEqual(current.Rules) ? [] : (string[])["Rules"],
        ];
        if (differences is [])
        {
            return (ImportOutcome.Unchanged, null);
        }

        await (trial is null ? directory.UpdateAsync(item.Name, Merge) : TryAsync(changed, definition));
        return (ImportOutcome.Updated, string.Join(", ", differences));

        BusEntity Merge(BusEntity entity) => grid?.Apply(entity, State) ?? settings.Write(entity, item.Settings) with
        {
            Rules = item.Rules?.Select(rule => entity.Rules.FirstOrDefault(known => AreEqual(known, rule)) ?? rule).ToList()
                ?? entity.Rules,
        };
    }

    /// <summary>Applies a change to the dry run's definitions, with the same checks as a real one.</summary>
    private Task TryAsync(BusEntity wanted, QueueDefinition? current)
    {
        var name = BusEntity.NameOf(wanted.Path);
        new QueuePermissions(caller).DemandQueue(current is null ? AclOperation.Create : AclOperation.Alter, name);
        directory.Check(wanted, current?.Bus, trial!.State);
        var definition = current ?? new(name, Guid.NewGuid(), true, false, FieldTable.Empty, Topic: ResourceNames.OfQueue(name));
        trial.Apply(new(definition with { Bus = wanted with { Revision = Guid.NewGuid() } }) { Replaces = current?.Bus!.Revision });
        return Task.CompletedTask;
    }

    private async Task<(ImportOutcome, string?)> ImportHubAsync(EmulatorHub hub)
    {
        // A client finds a topic in lower case by any spelling. Its readers can start from the time at which events were enqueued.
        var name = service.Context.FindTopic(hub.Name) is null ? hub.Name.ToLowerInvariant() : hub.Name;
        var topic = new NewTopic(name, hub.Partitions)
        {
            Configs = new Dictionary<string, string?> { ["message.timestamp.type"] = "LogAppendTime" },
        };
        var result = (await caller.Admin.CreateTopicsAsync([topic], validateOnly: trial is not null)).Single();
        if (result.Error != ErrorCode.TopicAlreadyExists)
        {
            result.ThrowIfFailed();
            return (ImportOutcome.Created, null);
        }

        var partitions = (await caller.Admin.DescribeTopicsAsync([name])).Single().Partitions.Count;
        return partitions == hub.Partitions
            ? (ImportOutcome.Unchanged, null)
            : (ImportOutcome.Rejected, $"The topic exists with {partitions} partition(s) instead of {hub.Partitions}.");
    }
}
