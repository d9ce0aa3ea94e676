using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Azure.Administration.Emulator;
using ActorBroker.Http.Hosting;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Network;
using ActorBroker.Queues;
using ActorBroker.Services.Actors;
using ActorBroker.Services.Runtime.Hosting;
using ActorBroker.Services.Runtime.Listeners;
using ActorBroker.Services.Runtime.Losses;
using ActorBroker.WebConsole.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services;

/// <summary>
/// Keeps the runtime's types out of <see cref="NodeServices"/>, so that an idle node does not load them. Each protocol
/// is loaded at its own first connection.
/// </summary>
internal sealed class LoadedHost : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, ProtocolHost> protocols = [];
    private readonly ServiceActors actors = new();
    private readonly NodeServices owner;
    private readonly ServiceEntry[] catalog;
    private readonly ServiceHost services;
    private LoadedHttp? http;
    private bool isStopping;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public LoadedHost(NodeServices owner, ServiceEntry[] catalog, ILoggerFactory loggers)
    {
        (this.owner, this.catalog) = (owner, catalog);
        var factories = catalog.Select(entry => (entry.Name, (Func<INodeService>)(() => (INodeService)entry.Create(owner.FindNode))));
        var serviceNode = new ServiceNode(owner.Options, owner.Catalog, owner.Time, owner.FindNode)
        {
            Memory = owner.Memory,
            FailedLogins = owner.FailedLogins,
            Started = owner.Started,
            ListPorts = ListPorts,
        };
        services = new ServiceHost(serviceNode, factories, loggers)
        {
            Actors = actors,
            Transport = (service, node, call, cancellation) => Http.CallAsync(service, node, call, cancellation),
        };
        SchemaValidator = new RegistryValidator(services);
        foreach (var (service, problem) in owner.PortProblems)
        {
            services.Health.Add(service, "listener", () => problem);
        }
    }

    public ISchemaValidator SchemaValidator { get; }

    private LoadedHttp Http
    {
        get
        {
            lock (gate)
            {
                if (http is null or { IsFaulted: true })
                {
                    ObjectDisposedException.ThrowIf(isStopping, this);
                    http = new LoadedHttp(services, catalog);
                }

                return http;
            }
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public IReadOnlyList<string> GetProblems() =>
    [
        .. services.Health.Read(includesAdvice: true).Where(static finding => finding.Part != HealthBoard.NodePart)
            .Select(static finding => finding.Text),
    ];

    [MethodImpl(MethodImplOptions.NoInlining)]
    public IEnumerable<StoredSecrets>? ListSecrets(string service) =>
        Array.Exists(catalog, entry => entry.Name == service)
        && services[service].Current is { Started.Task.IsCompleted: true, Stopping.IsCancellationRequested: false } running
            ? (running.Service as ISecretHolder)?.ListSecrets()
            : null;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public string DescribeActors() => actors.Describe();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task ServeAsync(Socket connection, ServicePort port)
    {
        var endpoint = new ServiceEndpoint(port.Address, port.Service, port.Encryption is { } tls ? tls.AcceptAsync : null)
        {
            Setting = port.Setting,
            AdmitAsync = socket => AdmitAsync(socket, port.Setting ?? $"{port.Address}"),
        };
        if (port.Protocol is not { } protocol)
        {
            return Http.ServeAsync(connection, endpoint);
        }

        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isStopping, this);
            if (!protocols.TryGetValue(port.Service!, out var host))
            {
                host = protocols[port.Service!] = new(services, port.Service!, protocol.MaxConnections, protocol.LoginTimeoutMs)
                {
                    HttpHost = accepted => Http.ServeAsync(accepted),
                };
            }

            host.Listener.Accept(connection, endpoint);
        }

        return Task.CompletedTask;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task ServeAsync(Stream channel) => Http.ServeAsync(channel);

    /// <summary>Closes the channel if the service is unavailable. The other node then retries.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public async Task ServePeerAsync(string service, Stream channel)
    {
        try
        {
            if (await services.GetAsync<INodeService>(service, CancellationToken.None).ConfigureAwait(false) is IPeerService peer)
            {
                peer.AcceptPeer(channel);
                return;
            }
        }
        catch (ServiceException)
        {
            // The service is starting, restarting or dormant.
        }

        await channel.DisposeAsync().ConfigureAwait(false);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool HasStarted(string service) => services[service].HasStarted;

    public Task ActivateAsync(string service)
    {
        services.Activate(service);
        return Task.CompletedTask;
    }

    /// <inheritdoc cref="SharedQueueFinder"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task<ISharedQueue?> FindQueueAsync(string topic) => LoadedQueues.FindAsync(services, topic);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task<string?> FindBusyQueueAsync() => LoadedQueues.FindBusyAsync(services);

    public Task<long> FindDeadlineMsAsync(long afterMs) => ServiceDeadlines.FindNextAsync(services, afterMs);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task<List<string>> ImportAzureConfigAsync(byte[] file, CancellationToken cancellation) =>
        LoadedQueues.ImportAsync(services, file, cancellation);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task RecordUncleanElectionAsync(Model.TopicPartition partition, int leaderEpoch) =>
        services.RecordAsync(Loss.OfUncleanElection(partition, leaderEpoch));

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task RecordContestedConnectorAsync(string link, string connector) =>
        services.RecordAsync(Loss.OfContestedConnector(link, connector));

    /// <inheritdoc cref="HostedServices.ListAsync"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public async Task<IReadOnlyList<InventoryObject>?> ListInventoryAsync(string service, CancellationToken cancellation)
    {
        try
        {
            return [.. await ClusterInventory.ListAsync(services, service, cancellation).ConfigureAwait(false)];
        }
        catch (Exception error) when (error is ServiceException or OperationCanceledException or ObjectDisposedException)
        {
            return services[service].Dormancy.IsDormant ? [] : null;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public async ValueTask DisposeAsync()
    {
        lock (gate)
        {
            isStopping = true;
        }

        await (http?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        await services.DisposeAsync().ConfigureAwait(false);
        await actors.DisposeAsync().ConfigureAwait(false);
        foreach (var protocol in protocols.Values)
        {
            protocol.Dispose();
        }
    }

    private PortStatus[] ListPorts()
    {
        lock (gate)
        {
            return
            [
                .. from port in owner.Ports
                   let isFull = protocols.GetValueOrDefault(port.Service ?? "")?.Listener.Open >= port.Protocol?.MaxConnections
                   select new PortStatus(port.Setting ?? "", port.Address, port.Encryption?.CertificateExpiry, isFull),
            ];
        }
    }

    /// <summary>A node that does not serve clients yet has no limits, but responds to health probes.</summary>
    private async Task<(IPEndPoint Client, Action? Release)?> AdmitAsync(Socket socket, string listener) =>
        owner.FindNode()?.Admission is { } admit
            ? await admit(socket, listener).ConfigureAwait(false)
            : (await new ProxyProtocol(owner.Options.Network).FindClientAsync(socket).ConfigureAwait(false), null);

    /// <summary>The only type that names the queue service, which loads its assembly.</summary>
    private static class LoadedQueues
    {
        /// <summary>A share fetch must not wait for a service that is taking over.</summary>
        private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(2);

        public static async Task<ISharedQueue?> FindAsync(ServiceHost services, string topic)
        {
            try
            {
                var starting = services.GetAsync<QueueService>(QueueService.Name, CancellationToken.None).AsTask();
                var queues = await starting.WaitAsync(StartTimeout, services.Node.Time).ConfigureAwait(false);
                return queues is null ? null : await queues.ShareGroups.FindAsync(topic).ConfigureAwait(false);
            }
            catch (Exception error) when (error is ServiceException or TimeoutException or ObjectDisposedException)
            {
                throw new IOException(error.Message, error);
            }
        }

        public static async Task<List<string>> ImportAsync(ServiceHost services, byte[] file, CancellationToken cancellation)
        {
            try
            {
                var queues = (await services.GetAsync<QueueService>(QueueService.Name, cancellation).ConfigureAwait(false))!;
                var results = await new EmulatorImport(queues, queues.Context.Self, file).RunAsync(isDryRun: false, cancellation)
                    .ConfigureAwait(false);
                return [.. from one in results where one.Outcome == ImportOutcome.Rejected select $"{one.Kind} {one.Name}: {one.Detail}"];
            }
            catch (ServiceException error)
            {
                return [error.Message];
            }
        }

        public static Task<string?> FindBusyAsync(ServiceHost services) =>
            services[QueueService.Name].Current is { Started.Task.IsCompleted: true, Stopping.IsCancellationRequested: false } running
                ? QueueSettling.FindBusyAsync((QueueService)running.Service)
                : Task.FromResult<string?>(null);
    }

    /// <summary>The only type that names the HTTP host, which loads ASP.NET Core.</summary>
    private sealed class LoadedHttp(ServiceHost services, ServiceEntry[] catalog)
    {
        private readonly Task<HttpHost> starting = Task.Run(() => HttpHost.StartAsync(
            services,
            from entry in catalog
            where entry.Prefix is not null || entry.IsExclusive
            select new ServiceMount(entry.Name, entry.Prefix ?? "", entry.Name == ConsoleService.Name)
            {
                ListenerSetting = entry.ListenerSetting,
                IsExclusive = entry.IsExclusive,
            }));

        public bool IsFaulted => starting.IsFaulted;

        public async Task ServeAsync(Socket connection, ServiceEndpoint endpoint) =>
            (await starting.ConfigureAwait(false)).Listener.Accept(connection, endpoint);

        public async Task ServeAsync(AcceptedConnection accepted) =>
            await (await starting.ConfigureAwait(false)).ServeAsync(accepted).ConfigureAwait(false);

        public async Task ServeAsync(Stream channel) => (await starting.ConfigureAwait(false)).Serve(channel);

        public async Task<(int Status, byte[] Body)> CallAsync(
            string service, int node, ServiceCall call, CancellationToken cancellation) =>
            await (await starting.ConfigureAwait(false)).CallAsync(service, node, call, cancellation).ConfigureAwait(false);

        public async Task StopAsync()
        {
            if (await Task.WhenAny(starting).ConfigureAwait(false) is { IsCompletedSuccessfully: true })
            {
                await starting.Result.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
