using System.Diagnostics.CodeAnalysis;
using System.Net;
using ActorBroker.Model.Access;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Services.Runtime.Losses;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services.Runtime;

/// <summary>The node's facilities for one instance of a service.</summary>
internal sealed class ServiceContext(string name, IServiceNode node, ILoggerFactory loggers, IServiceDirectory services) : IAsyncDisposable
{
    private readonly Lazy<Caller> self = new(() => new Caller(CallerIdentity.Node, node.Gateway!, name) { Loggers = loggers });

    public string Name => name;

    public IServiceNode Node => node;

    public BrokerOptions Options => node.Options;

    public int NodeId => node.Options.Node.Id.Value;

    /// <inheritdoc cref="IServiceNode.Memory"/>
    public MemoryBudget Memory => node.Memory;

    public string ClusterId => node.ClusterId;

    /// <inheritdoc cref="IServiceNode.LiveBrokers"/>
    public IReadOnlyList<int> LiveBrokers => node.LiveBrokers;

    /// <inheritdoc cref="IServiceNode.ServicesVersion"/>
    public int ServicesVersion => node.ServicesVersion;

    /// <summary>Returns the error for a topic that has disappeared from this node's metadata.</summary>
    internal IOException TopicGone(string topic) => new(node.Health.IsReady
        ? $"The topic {topic} was deleted."
        : "This node has left the cluster. The service starts again when the node has rejoined.");

    /// <inheritdoc cref="IServiceNode.Time"/>
    public TimeProvider Time => node.Time;

    /// <summary>Gets the services' part of the inventory. <see cref="ClusterInventory"/> reads all of it.</summary>
    public Inventory Inventory { get; } = Inventory.Of(node.Options);

    public ServiceDormancy Dormancy { get; init; } = new(name, node);

    /// <summary>Gets the host of the service's actors. The service must stop those that it spawns.</summary>
    [AllowNull]
    public IActorHost Actors { get => field ?? throw new NotSupportedException("These services do not run in a node."); init; }

    public ILoggerFactory Loggers => loggers;

    public IServiceDirectory Services => services;

    /// <summary>Gets the node's own identity, which bypasses ACLs and quotas. Use it only for the service's own state.</summary>
    public Caller Self => self.Value;

    /// <summary>Gets the service's meters. Those named <c>ActorBroker.*</c> are exported with the node's metrics.</summary>
    public NodeMeters Meters { get; } = new() { Owner = node.Options };

    /// <summary>Gets the health of the node and all its services.</summary>
    public HealthBoard Health { get; init; } = new();

    /// <summary>Gets a token that is canceled when this instance fails or the node stops.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>Adds a check of this service to <see cref="Health"/>, until the instance stops.</summary>
    /// <param name="problem">Returns what is wrong, or null. It must not block.</param>
    public void ReportHealth(string check, Func<string?> problem) => ReportProblems(check, () => problem() is { } text ? [text] : []);

    /// <summary>Adds a check that can have several findings, as <see cref="ReportHealth"/> does.</summary>
    public void ReportProblems(string check, Func<IEnumerable<string>> problems) =>
        Health.AddMany(name, check, () => problems().Select(text => $"the {name} service is unhealthy: {text}"), Stopping);

    /// <summary>Adds to the cluster's record of losses. The task completes when that is stored, and never fails.</summary>
    public Task RecordAsync(Loss? loss) => loss is null ? Task.CompletedTask : services.RecordAsync(loss);

    /// <summary>Creates a caller for work that outlives a request. The service must dispose it.</summary>
    public Caller CreateCaller(string principal, PrincipalGroups groups, IPAddress address) =>
        CreateCaller(new(principal, address) { Groups = groups }, null);

    public Caller CreateCaller(CallerIdentity identity, AdmittedUser? admission) =>
        new(identity with { Listener = node.ClientListener.Name }, node.Gateway!, name)
        {
            Loggers = loggers,
            Time = Time,
            Admission = admission,
            ReadHealth = () => node.Health,
            Services = Inventory,
        };

    /// <summary>Returns the schema registry, and starts it if necessary; null if it is disabled.</summary>
    public ValueTask<ISchemaRegistry?> GetRegistryAsync(CancellationToken cancellation) =>
        services.GetAsync<ISchemaRegistry>(ISchemaRegistry.ServiceName, cancellation);

    public ValueTask DisposeAsync()
    {
        Meters.Dispose();
        return self.IsValueCreated ? self.Value.DisposeAsync() : ValueTask.CompletedTask;
    }
}
