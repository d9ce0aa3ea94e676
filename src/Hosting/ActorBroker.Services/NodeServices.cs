using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Network.Tls;
using ActorBroker.Node;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services;

/// <summary>Runs services next to a node. Until the first connection, it holds only listening sockets.</summary>
internal sealed class NodeServices : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly List<ServicePort> ports = [];
    private readonly List<PortEncryption> encryptions = [];
    private readonly TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServiceEntry[] services;
    private readonly ILoggerFactory loggers;
    private readonly ILogger logger;
    private PortEncryption? httpEncryption;
    private SemaphoreSlim? handshakes;
    private volatile BrokerNode? node;
    private volatile Task<LoadedHost>? host;
    private volatile Task? stopping;

    /// <summary>Opens the ports. A port that cannot be opened is logged, and the node runs without it.</summary>
    /// <param name="checksClock">False for a test's clock, which is meant to jump.</param>
    public NodeServices(BrokerOptions options, ServiceEntry[] catalog, TimeProvider time, ILoggerFactory loggers, bool checksClock = true)
    {
        time = checksClock ? NodeClock.For(options, time) : time;
        (Options, Catalog, Time, this.loggers, logger) = (options, catalog, time, loggers, loggers.CreateLogger("ActorBroker.Console"));
        Memory = MemoryBudget.Of(options, time);
        FailedLogins = new(time, options.Http.MaxFailedLogins) { VersionOf = PasswordVersionOf };
        var isBroker = options.Node.Roles.HasFlag(NodeRoles.Broker);
        services = Array.FindAll(catalog, service => service.IsEnabled && (isBroker || options.Node.IsWorker));
        if (!isBroker)
        {
            return;
        }

        options.Azure.LiveKeys?.Failed += problem => WebTrace.KeysNotReloaded(logger, problem);
        if (options.Console.Enabled && Open(() => OpenHttp(options.Console.Listener, null, "console.listener")) is { } reason)
        {
            ConsoleFailure = reason;
            WebTrace.NoConsole(logger, ConsoleListener.AddressOf(options), reason);
        }

        foreach (var service in services)
        {
            if (service.Listener is { } listener)
            {
                Report(
                    service.Name, service.ListenerSetting, listener, Open(() => OpenHttp(listener, service.Name, service.ListenerSetting)));
            }

            foreach (var (index, (address, tls)) in (service.Protocol?.Ports ?? []).Index())
            {
                var setting = service.Protocol!.Settings?[index] ?? $"{service.Name}.{(tls is null ? "listener" : "tls-listener")}";
                Report(service.Name, setting, address, Open(() => OpenProtocol(address, tls, service, setting)));
            }

            foreach (var (setting, configured, tls) in service.HttpPorts)
            {
                if (configured is { } address)
                {
                    Report(service.Name, setting, address, Open(() => OpenProtocol(address, tls, service, setting)));
                }
            }
        }

        ports.ForEach(port => _ = port.ListenAsync(connection => UseHostAsync(loaded => loaded.ServeAsync(connection, port), connection)));
    }

    public BrokerOptions Options { get; }

    public MemoryBudget Memory { get; }

    /// <summary>Gets the warnings about the node's settings that <c>doctor</c> shows.</summary>
    public IReadOnlyList<(string What, string Advice)> Hazards { get; init; } = [];

    public FailedLogins FailedLogins { get; }

    /// <summary>Gets a task that completes when the node serves for the first time.</summary>
    public Task Started => ready.Task;

    /// <summary>Gets whether logins are still waiting for amqp.default-user and amqp.definitions.</summary>
    public bool IsImporting => Array.Exists(services, static service => service.Name == ProtocolLogins.DefinitionsService)
        && !(host is { IsCompletedSuccessfully: true } loaded && loaded.Result.HasStarted(ProtocolLogins.DefinitionsService));

    /// <summary>Gets all services, including those that this node does not run.</summary>
    public ServiceEntry[] Catalog { get; }

    /// <summary>Gets the clock that the services share with the node, which checks it against the cluster's.</summary>
    public TimeProvider Time { get; }

    public IReadOnlyList<ServicePort> Ports => ports;

    /// <summary>Gets the ports that failed to open. The host's health board takes them over once it is loaded.</summary>
    public List<(string Service, string Text)> PortProblems { get; } = [];

    /// <summary>Gets why the console's port failed to open, or null.</summary>
    public string? ConsoleFailure { get; }

    /// <summary>Gets the URL of the console's port; null if it is not open.</summary>
    public string? Url => ports.Find(static port => port.Service is null)?.Url;

    /// <summary>Returns the environment with which the node must start.</summary>
    public NodeEnvironment Attach(NodeEnvironment environment) => environment with
    {
        Clocks = environment.Clocks with { Policy = Time },
        Memory = Memory,
        FailedLogins = FailedLogins,
        IsImporting = () => IsImporting,
        HasConsole = Options.Console.Enabled,
        WorkTopics = services.Where(static service => service.ActivationTopic is not null)
            .ToDictionary(static service => service.Name, static service => service.ActivationTopic!),
        AcceptServiceChannel = channel => _ = UseHostAsync(loaded => loaded.ServeAsync(channel), channel),
        AcceptPeerChannel = (service, channel) => _ = UseHostAsync(loaded => loaded.ServePeerAsync(service, channel), channel),
        SchemaValidator = Options.Registry.Enabled ? new LazySchemaValidator(use => UseHostAsync(use, null)) : null,
        FindQueue = FindQueueAsync,
        DescribeServiceActors = () => host is { IsCompletedSuccessfully: true } running ? running.Result.DescribeActors() : "",
        Services = new(Array.ConvertAll(services, static service => service.Name), ListInventoryAsync)
        {
            RecordUncleanElection = (partition, epoch) =>
                _ = UseHostAsync(loaded => loaded.RecordUncleanElectionAsync(partition, epoch), null),
            RecordContestedConnector = (link, connector) =>
                _ = UseHostAsync(loaded => loaded.RecordContestedConnectorAsync(link, connector), null),
        },
        ListSecrets = service => host is { IsCompletedSuccessfully: true } running ? running.Result.ListSecrets(service) : null,
        ListCertificates = () => ports.Where(static port => port.Encryption is not null)
            .Select(static port => port.Encryption!.Describe(port.Setting ?? "console.listener")),
        ServiceProblems = () =>
        [
            .. host is { IsCompletedSuccessfully: true } loaded
                ? loaded.Result.GetProblems()
                : PortProblems.ConvertAll(static problem => problem.Text),
            .. Hazards.Select(static hazard => ServiceProblemsEntry.Warning(hazard.What, hazard.Advice)),
            .. EarlierDevices.Report(Options, node?.Image),
            .. MemoryReport.Of(Memory).FindProblems(Options.Node.Id.Value),
            .. Options.Azure.LiveKeys?.Problem is { } problem ? [$"the keys are unchanged: {problem.TrimEnd('.')}"] : (string[])[],
        ],
    };

    /// <summary>Connects the services to the node, once it has opened its logs.</summary>
    public void Follow(BrokerNode started)
    {
        node = started;
        _ = started.Ready.ContinueWith(_ => ready.TrySetResult(), TaskScheduler.Default);
        foreach (var service in services)
        {
            if (service.StartsWithNode || service.ActivationTopic is not null)
            {
                _ = ActivateAsync(service.StartsWithNode ? started.Ready : started.Workers.WhenActivated(service.Name), service.Name);
            }
        }
    }

    /// <summary>Waits until the node serves, and its configured users can log in.</summary>
    public async Task WaitUntilReadyAsync(CancellationToken cancellation)
    {
        await node!.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        while (IsImporting)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the node once it has opened its logs.</summary>
    public BrokerNode? FindNode() => node;

    /// <summary>Returns the address that a listener's setting has bound; null if that port is not open.</summary>
    public IPEndPoint? AddressOf(string setting) => ports.Find(port => port.Setting == setting)?.Address;

    /// <summary>Describes a queue that is still acting on the current time; null if none is. It starts nothing.</summary>
    public Task<string?> FindBusyQueueAsync() =>
        host is { IsCompletedSuccessfully: true } loaded && stopping is null && node?.Image?.FindTopic(Options.Queues.Topic) is not null
            ? loaded.Result.FindBusyQueueAsync()
            : Task.FromResult<string?>(null);

    /// <inheritdoc cref="ServiceDeadlines.FindNextAsync"/>
    public Task<long> FindDeadlineMsAsync(long afterMs) => host is { IsCompletedSuccessfully: true } loaded && stopping is null
        ? loaded.Result.FindDeadlineMsAsync(afterMs)
        : Task.FromResult(long.MaxValue);

    /// <summary>Imports an emulator's Config.json as the node itself, and describes what was rejected.</summary>
    public async Task<List<string>> ImportAzureConfigAsync(byte[] file, CancellationToken cancellation)
    {
        Task<List<string>>? importing = null;
        await UseHostAsync(loaded => Task.FromResult(importing = loaded.ImportAzureConfigAsync(file, cancellation)), null)
            .ConfigureAwait(false);
        return await (importing ?? throw new IOException("The node's services are stopping or failed to start.")).ConfigureAwait(false);
    }

    /// <summary>Stops the services. Call it before stopping the node, so that they can flush and commit.</summary>
    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            return new(stopping ??= Task.Run(StopAsync));
        }
    }

    private int PasswordVersionOf(string user) => node?.Image?.Credentials is not { } stored ? 0
        : HashCode.Combine(stored.GetValueOrDefault((user, ScramMechanism.Sha256)), stored.GetValueOrDefault((user, ScramMechanism.Sha512)));

    /// <returns>The reason for a failure, or null.</returns>
    private string? Open(Func<ServicePort> open)
    {
        try
        {
            ports.Add(open());
            return null;
        }
        catch (Exception error) when (error is TlsSettingsException or SocketException)
        {
            return error.Message;
        }
    }

    private void Report(string service, string setting, HostPort address, string? failure)
    {
        if (failure is not null)
        {
            WebTrace.NoServicePort(logger, service, address, failure);
            PortProblems.Add((service, $"failed to listen on {address} ({setting}): {failure}"));
        }
    }

    private ServicePort OpenHttp(HostPort configured, string? service, string setting)
    {
        httpEncryption ??= Encrypt(Options.Console.Tls, isHttp: true);
        var address = ProtocolLogins.IsRequired(Options, service) ? configured : ConsoleListener.Restrict(configured, Options);
        var port = new ServicePort(address) { Service = service, Setting = setting, Encryption = httpEncryption };
        WarnAboutExposure(port, address, isRestricted: address != configured);
        return port;
    }

    private ServicePort OpenProtocol(HostPort address, TlsOptions? tls, ServiceEntry service, string setting)
    {
        var encryption = Encrypt(tls, isHttp: service.Protocol is null);
        var port = new ServicePort(address) { Service = service.Name, Protocol = service.Protocol, Setting = setting, Encryption = encryption };
        if (tls is null && !IPAddress.IsLoopback(port.Address.Address)
            && (ConsoleListener.Choose(Options).Sasl is not null || ProtocolLogins.IsRequired(Options, service.Name)))
        {
            WebTrace.ServiceInPlainText(logger, service.Name, address);
        }

        return port;
    }

    private PortEncryption? Encrypt(TlsOptions? tls, bool isHttp)
    {
        if (tls is null)
        {
            return null;
        }

        handshakes ??= HandshakeQueue.CreateSlots(Options.Limits.TlsHandshakes);
        encryptions.Add(new PortEncryption(tls, new(Options, () => node?.CurrentOptions), isHttp, handshakes, Time, logger));
        return encryptions[^1];
    }

    private void WarnAboutExposure(ServicePort port, HostPort address, bool isRestricted)
    {
        var isRemote = !IPAddress.IsLoopback(port.Address.Address);
        if (isRestricted)
        {
            WebTrace.ConsoleIsLocal(logger, port.Url);
        }
        else if (isRemote && !ConsoleListener.HasLogin(Options) && !ProtocolLogins.IsRequired(Options, port.Service))
        {
            WebTrace.ConsoleIsAnonymous(logger, address);
        }
        else if (isRemote && port.Encryption is null)
        {
            WebTrace.ConsoleInPlainText(logger, port.Url, address);
        }
    }

    /// <param name="connection">Disposed if the host is unavailable.</param>
    private async Task UseHostAsync(Func<LoadedHost, Task> use, IDisposable? connection)
    {
        try
        {
            lock (gate)
            {
                ObjectDisposedException.ThrowIf(stopping is not null, this);
                if (host is null or { IsFaulted: true })
                {
                    host = Task.Run(() => new LoadedHost(this, services, loggers));
                }
            }

            await use(await host.ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            connection?.Dispose();
            if (stopping is null)
            {
                WebTrace.ConsoleFailed(logger, error);
            }
        }
    }

    private async Task ActivateAsync(Task due, string service)
    {
        await due.ConfigureAwait(false);
        await UseHostAsync(loaded => loaded.ActivateAsync(service), null).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<InventoryObject>?> ListInventoryAsync(string service, CancellationToken cancellation)
    {
        IReadOnlyList<InventoryObject>? objects = null;
        await UseHostAsync(async loaded => objects = await loaded.ListInventoryAsync(service, cancellation).ConfigureAwait(false), null)
            .ConfigureAwait(false);
        return objects;
    }

    private async Task<ISharedQueue?> FindQueueAsync(string topic)
    {
        Task<ISharedQueue?>? finding = null;
        await UseHostAsync(loaded => Task.FromResult(finding = loaded.FindQueueAsync(topic)), null).ConfigureAwait(false);
        return await (finding ?? throw new IOException("The node's services are stopping or failed to start.")).ConfigureAwait(false);
    }

    private async Task StopAsync()
    {
        ports.ForEach(static port => port.Dispose());
        ready.TrySetResult();
        if (host is { } loading && await Task.WhenAny(loading).ConfigureAwait(false) is { IsCompletedSuccessfully: true })
        {
            await loading.Result.DisposeAsync().ConfigureAwait(false);
        }

        encryptions.ForEach(static encryption => encryption.Dispose());
    }
}
