using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;
using ActorBroker.Node;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services;

/// <summary>Runs services next to a node. Until the first connection, it holds only listening sockets.</summary>
internal sealed class NodeServices : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly List<ServicePort> ports = [];
    private readonly BrokerOptions options;
    private readonly ServiceEntry[] services;
    private readonly ILoggerFactory loggers;
    private readonly ILogger logger;
    private readonly string[] portProblems = [];
    private PortEncryption? encryption;
    private volatile BrokerNode? node;
    private volatile Task<LoadedHost>? host;
    private volatile Task? stopping;

    /// <summary>Opens the ports. A port that cannot be opened is logged, and the node runs without it.</summary>
    public NodeServices(BrokerOptions options, ServiceEntry[] catalog, ILoggerFactory loggers)
    {
        (this.options, this.loggers, logger) = (options, loggers, loggers.CreateLogger("ActorBroker.Console"));
        var isBroker = options.Node.Roles.HasFlag(NodeRoles.Broker);
        services = Array.FindAll(catalog, service => service.IsEnabled && (isBroker || options.Node.IsWorker));
        if (isBroker && options.Console.Enabled && Open(options.Console.Listener, null) is { } reason)
        {
            WebTrace.NoConsole(logger, ConsoleListener.AddressOf(options), reason);
        }

        foreach (var service in services)
        {
            if (isBroker && service.Listener is { } address && Open(address, service.Name) is { } failure)
            {
                WebTrace.NoServicePort(logger, service.Name, address, failure);
                portProblems = [.. portProblems, $"failed to listen on {address} ({service.Name}.listener): {failure}"];
            }
        }
    }

    /// <summary>Gets the URL of the console's port; null if it is not open.</summary>
    public string? Url => ports.Find(static port => port.Service is null)?.Url;

    /// <summary>Returns the environment with which the node must start.</summary>
    public NodeEnvironment Attach(NodeEnvironment environment) => environment with
    {
        HasConsole = options.Console.Enabled,
        WorkTopics = services.Where(static service => service.ActivationTopic is not null)
            .ToDictionary(static service => service.Name, static service => service.ActivationTopic!),
        AcceptServiceChannel = channel => _ = UseHostAsync(loaded => loaded.Serve(channel), channel),
        SchemaValidator = options.Registry.Enabled ? new LazySchemaValidator(use => UseHostAsync(use, null)) : null,
        ServiceProblems = () => host is { IsCompletedSuccessfully: true } loaded
            ? [.. portProblems, .. loaded.Result.GetProblems()]
            : portProblems,
    };

    /// <summary>Connects the services to the node, once it has opened its logs.</summary>
    public void Follow(BrokerNode started)
    {
        node = started;
        foreach (var service in services)
        {
            if (service.ActivationTopic is not null)
            {
                _ = ActivateAsync(started, service.Name);
            }
        }
    }

    /// <summary>Stops the services. Call it before stopping the node, so that they can flush and commit.</summary>
    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            return new(stopping ??= Task.Run(StopAsync));
        }
    }

    /// <returns>The reason for a failure, or null.</returns>
    private string? Open(HostPort configured, string? service)
    {
        try
        {
            if (options.Console.Tls is { } tls)
            {
                encryption ??= new PortEncryption(tls, logger);
            }

            var address = ConsoleListener.Restrict(configured, options);
            var port = new ServicePort(address, service, encryption);
            ports.Add(port);
            WarnAboutExposure(port, address, isRestricted: address != configured);
            _ = port.ListenAsync((connection, from) => UseHostAsync(loaded => loaded.Serve(connection, from), connection));
            return null;
        }
        catch (Exception error) when (error is TlsSettingsException or SocketException)
        {
            return error.Message;
        }
    }

    private void WarnAboutExposure(ServicePort port, HostPort address, bool isRestricted)
    {
        var isRemote = !IPAddress.IsLoopback(port.Address.Address);
        if (isRestricted)
        {
            WebTrace.ConsoleIsLocal(logger, port.Url);
        }
        else if (isRemote && !ConsoleListener.HasLogin(options))
        {
            WebTrace.ConsoleIsAnonymous(logger, address);
        }
        else if (isRemote && encryption is null)
        {
            WebTrace.ConsoleInPlainText(logger, port.Url);
        }
    }

    /// <param name="connection">Disposed if the host is unavailable.</param>
    private async Task UseHostAsync(Action<LoadedHost> use, IDisposable? connection)
    {
        try
        {
            lock (gate)
            {
                ObjectDisposedException.ThrowIf(stopping is not null, this);
                if (host is null or { IsFaulted: true })
                {
                    host = Task.Run(() => LoadedHost.StartAsync(options, services, () => node, loggers));
                }
            }

            use(await host.ConfigureAwait(false));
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

    private async Task ActivateAsync(BrokerNode started, string service)
    {
        await started.Workers.WhenActivated(service).ConfigureAwait(false);
        await UseHostAsync(loaded => loaded.Activate(service), null).ConfigureAwait(false);
    }

    private async Task StopAsync()
    {
        ports.ForEach(static port => port.Dispose());
        if (host is { } loading && await Task.WhenAny(loading).ConfigureAwait(false) is { IsCompletedSuccessfully: true })
        {
            await loading.Result.DisposeAsync().ConfigureAwait(false);
        }

        encryption?.Dispose();
    }
}
