using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Network;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;
using ActorBroker.Server.Telemetry;
using ActorBroker.Storage.Files;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Node;

/// <summary>What a node takes from the process around it.</summary>
public sealed record NodeEnvironment
{
    /// <summary>Where the node's log goes; nowhere by default.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The levels of those loggers, which operators may change (KIP-412); null where they are fixed.</summary>
    public LogLevels? LogLevels { get; init; }

    /// <summary>Says with what the node would be started again; null where that is nobody's business but the program's.</summary>
    public Func<SettingsReport>? Settings { get; init; }

    /// <summary>Gets the function that adds the loaded settings to Akka.NET's; null if a program built the options.</summary>
    internal Func<IReadOnlyList<EffectiveSetting>, IReadOnlyList<EffectiveSetting>>? DescribeSettings { get; init; }

    /// <summary>Gets the source of <see cref="Status.NodeReport.ServiceProblems"/>; null if the process hosts no services.</summary>
    internal Func<IReadOnlyList<string>>? ServiceProblems { get; init; }

    /// <summary>Gets the source of the certificates of the services' ports; null if the process hosts no services.</summary>
    internal Func<IEnumerable<Model.Figures.CertificateStatus>>? ListCertificates { get; init; }

    /// <summary>Gets the budget that the node shares with its services; null for a separate one.</summary>
    internal MemoryBudget? Memory { get; init; }

    /// <summary>Gets the counts that the node shares with its services; null for no limit.</summary>
    internal FailedLogins? FailedLogins { get; init; }

    /// <summary>Gets the function that tells whether the users of the node's settings are still being created.</summary>
    internal Func<bool> IsImporting { get; init; } = static () => false;

    /// <summary>Gets the function that lists a service's secrets. It returns null unless the service has read its state.</summary>
    internal Func<string, IEnumerable<StoredSecrets>?>? ListSecrets { get; init; }

    /// <summary>Gets the source of the services' part of the actor tree; null if the process hosts no services.</summary>
    internal Func<string>? DescribeServiceActors { get; init; }

    /// <summary>Gets the handler that takes ownership of channels from other nodes' services. It must not block.</summary>
    internal Action<Stream>? AcceptServiceChannel { get; init; }

    /// <summary>Gets the handler that takes ownership of a tunnel with the named service's own protocol. It must not block.</summary>
    internal Action<string, Stream>? AcceptPeerChannel { get; init; }

    /// <summary>Gets the validator for topics with schema validation; null if the process hosts no schema registry.</summary>
    internal ISchemaValidator? SchemaValidator { get; init; }

    /// <summary>Gets the function through which share groups reach durable queues; null if the process hosts no services.</summary>
    internal SharedQueueFinder? FindQueue { get; init; }

    /// <summary>Gets the services that cluster links must respect; null if the process hosts none.</summary>
    internal Model.Inventories.HostedServices? Services { get; init; }

    /// <summary>Gets the <c>IObjectStore</c> that replaces the configured store. Its type would load the tiering assembly.</summary>
    internal IDisposable? RemoteStore { get; init; }

    /// <summary>Gets the activation topic of each service that may have work to place, by the service's name.</summary>
    internal IReadOnlyDictionary<string, string> WorkTopics { get; init; } = new Dictionary<string, string>();

    /// <summary>The clocks of the node, with their timers.</summary>
    public Clocks Clocks { get; init; } = Clocks.System;

    /// <summary>Where the data directories are.</summary>
    public IFileSystem Files { get; init; } = RealFileSystem.Instance;

    /// <summary>Whether commands may ask the node, through a socket in each data directory. Not for directories that the operating system does not know.</summary>
    public bool HasStatusSockets { get; init; } = true;

    /// <summary>Puts something before the handlers of clients' requests; null for nothing.</summary>
    public Func<HandlerTable, HandlerTable>? BeforeHandlers { get; init; }

    /// <summary>Stands between the node and who speaks to it; null for nothing.</summary>
    public IWires? Wires { get; init; }

    /// <summary>Takes what clients push of their metrics; null for whatever the settings name.</summary>
    public IClientMetricsReceiver? ClientMetrics { get; init; }

    /// <summary>Whether the process has a console, for which the node keeps figures and their history.</summary>
    public bool HasConsole { get; init; }

    /// <summary>Gets what the incarnations of one node know about their cluster's defaults.</summary>
    internal ClusterProfileHint ProfileHint { get; init; } = new();

    /// <summary>Gets what the incarnations of one node count for its users.</summary>
    internal Server.Quotas.UserUsage Usage { get; init; } = new();
}
