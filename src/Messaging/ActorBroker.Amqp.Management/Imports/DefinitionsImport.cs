using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Amqp.Management.Routes;
using ActorBroker.Client;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Amqp.Management.Imports;

/// <summary>Checks a whole definitions file against the cluster, and then applies what differs.</summary>
internal sealed class DefinitionsImport(ManagementCall call, DefinitionsFile file)
{
    /// <summary>Concurrent changes share a write of the state topic.</summary>
    private const int MaxConcurrentChanges = 64;

    private const int MaxErrorsInMessage = 20;

    private static readonly string[] Sections = ["vhosts", "policies", "exchanges", "queues", "bindings"];

    private readonly OrderedDictionary<string, (string Place, Definition Definition)> changes = [];
    private readonly long[] applied = new long[Sections.Length];
    private int unchanged;
    private ServiceException? failure;

    public (long Done, long Total) Progress => (applied.Sum(), changes.Count);

    /// <summary>Gets the error that stopped the import after it had started.</summary>
    public ServiceException? Failure => failure;

    /// <summary>Applies the file to a copy of the definitions, with the same rules and limits as the real changes.</summary>
    /// <exception cref="ServiceException">The file is invalid or conflicts with the cluster, or a permission is denied.</exception>
    public void Validate()
    {
        var edit = new TopologyEdit(call.State, call.Service.Shared.Options, static _ => false);
        foreach (var (place, definition) in file.Definitions.TakeWhile(_ => file.Errors.Count < DefinitionsFile.MaxErrors))
        {
            file.Try(place, () =>
            {
                var wanted = definition is QueueDefinition queue
                    ? queue with { Arguments = edit.State.WithDefaultType(queue) }
                    : definition;
                var isChange = IsChange(edit.State, wanted);
                Authorize(wanted, isChange);
                edit.Apply(new(wanted));
                unchanged += isChange ? 0 : 1;
                if (isChange)
                {
                    changes[wanted.GetKey()] = (place, wanted);
                }
            });
        }

        if (file.Errors is [_, ..] errors)
        {
            var rest = errors.Count > MaxErrorsInMessage ? "\nFurther errors are not shown." : "";
            throw QueueException.Invalid($"nothing was imported:\n{string.Join('\n', errors.Take(MaxErrorsInMessage))}{rest}");
        }
    }

    /// <summary>Applies the changes until one fails. Importing the file again continues from there.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var sections = changes.Values.GroupBy(static change => SectionOf(change.Definition));
        foreach (var section in sections.OrderBy(static section => section.Key))
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentChanges };
            await Parallel.ForEachAsync(section.TakeWhile(_ => failure is null), options, async (change, _) =>
            {
                try
                {
                    await (cancellation.IsCancellationRequested
                        ? throw new QueueException(QueueError.Unavailable, "the import was interrupted")
                        : ApplyAsync(change.Definition));
                    Interlocked.Increment(ref applied[section.Key]);
                }
                catch (ServiceException error)
                {
                    Interlocked.CompareExchange(ref failure, new(error.Status, error.Error, $"{change.Place}: {error.Message}"), null);
                }
            });
        }

        if (applied.Sum() > 0)
        {
            call.Caller.AuditChange("QueueDefinitions",
                $"imported {string.Join(", ", Sections.Zip(applied, static (name, count) => $"{count} {name}"))}");
        }
    }

    public JsonObject Report(bool isDryRun) => new()
    {
        ["dry_run"] = isDryRun,
        ["imported"] = new JsonObject(Sections.Select((name, index) => KeyValuePair.Create<string, JsonNode?>(
            name, isDryRun ? changes.Values.Count(change => SectionOf(change.Definition) == index) : applied[index]))),
        ["unchanged"] = unchanged,
        ["skipped"] = new JsonArray(
        [
            .. file.Skipped.Select(static one =>
                new JsonObject { ["kind"] = one.Kind, ["name"] = one.Name, ["vhost"] = one.VirtualHost, ["reason"] = one.Reason }),
        ]),
        ["failure"] = failure?.Message,
    };

    private static int SectionOf(Definition definition) =>
        definition switch { VirtualHostDefinition => 0, PolicyDefinition => 1, ExchangeDefinition => 2, QueueDefinition => 3, _ => 4 };

    private static bool IsChange(TopologyState state, Definition wanted) => (wanted, state.All.GetValueOrDefault(wanted.GetKey())) switch
    {
        (VirtualHostDefinition host, _) => !state.HasVirtualHost(host.Name) || host != VirtualHostApi.DefinitionOf(state, host.Name),
        (PolicyDefinition policy, PolicyDefinition current) =>
            policy with { Settings = current.Settings, IsTyped = current.IsTyped, Owner = current.Owner } != current
            || !FieldTable.AreEqual(policy.Settings, current.Settings),
        (_, var current) => current is null,
    };

    private void Authorize(Definition definition, bool isChange)
    {
        switch (definition)
        {
            case QueueDefinition queue:
                call.Permissions.DemandQueue(AclOperation.Create, queue.Name);
                if (isChange)
                {
                    call.SessionIn(queue.Name.VirtualHost).DemandDeadLetterAccess(queue);
                }

                break;
            case ExchangeDefinition exchange:
                call.Permissions.DemandExchange(AclOperation.Create, exchange.Name);
                if (isChange)
                {
                    call.SessionIn(exchange.Name.VirtualHost).DemandAlternateAccess(exchange);
                }

                break;
            case BindingDefinition binding:
                BindingApi.DemandChange(call, binding);
                RequireTopic(binding.Source.Name);
                RequireTopic(binding.IsToQueue ? "" : binding.Destination);
                break;
            default:
                call.DemandCluster(isChange ? AclOperation.Alter : AclOperation.Describe);
                break;
        }
    }

    private void RequireTopic(string exchange)
    {
        if (Exchanges.TopicOf(exchange) is { } topic && call.Service.Context.FindTopic(topic) is null)
        {
            throw QueueException.Invalid($"create the Kafka topic {topic} first");
        }
    }

    private Task ApplyAsync(Definition definition) => definition switch
    {
        QueueDefinition(var (host, name), _, var isDurable, var isAutoDelete, var arguments, _, _, _) =>
            call.SessionIn(host).DeclareQueueAsync(name, isDurable, isExclusive: false, isAutoDelete, arguments),
        ExchangeDefinition(var (host, name), var type, var isDurable, var isAutoDelete, var isInternal, var arguments) =>
            call.SessionIn(host).DeclareExchangeAsync(name, type, isDurable, isAutoDelete, isInternal, arguments),
        BindingDefinition(var (host, source), var destination, var isToQueue, var key, var arguments, _) =>
            call.SessionIn(host).BindAsync(source, destination, isToQueue, key, arguments),
        _ => call.ChangeClusterAsync(definition),
    };
}
