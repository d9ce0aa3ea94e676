using System.Net;
using System.Net.Sockets;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Network;
using ActorBroker.Network.Tls;
using ActorBroker.Platform;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Quotas;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>
/// The node's listening sockets and their connections. <see cref="Bind"/> takes the ports, <see cref="Start"/> begins to serve (clients that connect
/// in between wait in the backlog), <see cref="StopAsync"/> lets requests in progress finish.
/// </summary>
public sealed class ListenerHost : IListenerStores, IAsyncDisposable
{
    /// <summary>Small requests share receive buffers of this size; larger ones get memory of their own.</summary>
    private const int ReceiveBufferBytes = 64 * 1024;

    /// <summary>The part of the memory for requests that only small ones may use.</summary>
    private const int SmallShare = 4;

    /// <summary>How often it is looked whether clients keep memory from others.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestSweepInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestSweepInterval = TimeSpan.FromMilliseconds(100);

    private readonly IReadOnlyList<ListenerOptions> options;
    private readonly NetworkOptions network;
    private readonly LimitOptions limits;
    private readonly LiveOptions? live;
    private readonly ILogger logger;
    private readonly ConnectionLogger connectionLogger;
    private readonly TimeProvider time;
    private readonly TimeProvider quotaTime;
    private readonly BufferPool buffers;
    private readonly NetworkMetrics metrics;
    private readonly ConnectionServices services;
    private readonly IReadOnlyDictionary<string, SaslServers> logins;
    private readonly Auditor? auditor;
    private readonly ConnectionRegistry connections;
    private readonly NodeQuotas quotas;
    private readonly PauseQueue pauses;
    private readonly ConnectionArrivals arrivals;
    private readonly List<Listener> listeners = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly SemaphoreSlim handshakeTurns;
    private object? checkedPasswords;
    private ITimer? sweepTimer;
    private ITimer? lookTimer;
    private ITimer? isolationTimer;
    private ITimer? metadataAgeTimer;
    private long looks;
    private Task accepting = Task.CompletedTask;
    private Task? stopped;

    /// <param name="listeners">Where to listen.</param>
    /// <param name="network">Socket settings.</param>
    /// <param name="limits">Connection and request limits.</param>
    /// <param name="handlers">The APIs that are served, on every listener.</param>
    /// <param name="loggers">For the category <c>ActorBroker.Network</c>.</param>
    /// <param name="time">For idle times; null for the system's.</param>
    /// <param name="buffers">Request memory, for tests with tiny or checked buffers; null for one as the limits say. Disposed with the host.</param>
    /// <param name="live">How many connections there may be and what encrypted listeners prove themselves with, as it is now; null for what the others say, for ever.</param>
    /// <param name="rules">What clients may do and how they log in; null for everything, without a login.</param>
    /// <param name="meters">Where the figures go; null for nowhere that can be told from other hosts.</param>
    /// <exception cref="ArgumentException">A listener has clients log in, and there is no mechanism for it.</exception>
    public ListenerHost(
        IReadOnlyList<ListenerOptions> listeners,
        NetworkOptions network,
        LimitOptions limits,
        HandlerTable handlers,
        ILoggerFactory loggers,
        TimeProvider? time = null,
        BufferPool? buffers = null,
        LiveOptions? live = null,
        ClientRules? rules = null,
        NodeMeters? meters = null)
    {
        rules ??= new ClientRules();
        logins = rules.Logins;
        if (listeners.FirstOrDefault(listener => listener.Protocol.UsesSasl() && !logins.ContainsKey(listener.Name)) is { } open)
        {
            throw new ArgumentException($"listener {open.Name} requires authentication, but no SASL mechanism is enabled", nameof(rules));
        }

        options = listeners;
        this.network = network;
        this.limits = limits;
        this.live = live;
        logger = loggers.CreateLogger(NetworkMetrics.MeterName);
        this.time = time ?? TimeProvider.System;
        connectionLogger = new ConnectionLogger(logger, this.time);
        this.buffers = buffers ?? new BufferPool(
            ReceiveBufferBytes, limits.QueuedRequestMaxBytes, limits.RetainedRequestBytes, smallShareBytes: Math.Max(ReceiveBufferBytes, limits.QueuedRequestMaxBytes / SmallShare));
        quotas = rules.Quotas ?? new NodeQuotas(new QuotaOptions());
        quotaTime = quotas.Time ?? this.time;
        pauses = new PauseQueue(quotaTime);
        metrics = new NetworkMetrics(meters ?? new NodeMeters());
        auditor = rules is { Authorizer: null, Audit: null } ? null : new Auditor(connectionLogger, rules.Authorizer, rules.Audit, this.time);
        Failures = new ClientFailures(new FailureTable(network.FailingClientWindowMs, this.time), connectionLogger);
        Advertised = new AdvertisedCheck(network, logger, this.time, stopping.Token);
        services = new ConnectionServices(
            handlers, this.buffers, metrics, connectionLogger, this.time, limits.RequestMaxBytes, limits.RequestsInFlightPerConnection,
            rules.Authorizer, quotas, quotaTime, pauses, auditor, Failures);
        Func<LimitOptions> currentLimits = live is null ? () => limits : () => live.Current.Limits;
        connections = new ConnectionRegistry(currentLimits);
        arrivals = new ConnectionArrivals(quotas, currentLimits, pauses, metrics, quotaTime);
        Admission = new(new(network), currentLimits, arrivals, metrics, connectionLogger, Failures);
        handshakeTurns = HandshakeQueue.CreateSlots(limits.TlsHandshakes);
        metrics.Observe(() => connections.Count, () => PausedCount, () => DelayedCount, this.buffers, limits.QueuedRequestMaxBytes);
    }

    /// <summary>The listeners with the addresses that they really have; after <see cref="Bind"/>.</summary>
    public IReadOnlyList<BoundListener> Listeners => [.. listeners.Select(listener => listener.Bound)];

    /// <summary>What keeps clients away in tests; null for nothing.</summary>
    public IWires? Wires { get; init; }

    /// <summary>Gets what disconnects clients while the node is isolated; null to keep them connected.</summary>
    internal IsolationSweeper? Isolation { get; init; }

    /// <summary>Gets or sets the limit past which all connections are closed; null for none. Set it before <see cref="Start"/>.</summary>
    internal MetadataAgeLimit? MetadataAge { get => services.MetadataAge; set => services.MetadataAge = value; }

    internal ClientAdmission Admission { get; }

    internal ClientFailures Failures { get; }

    internal AdvertisedCheck Advertised { get; }

    internal IEnumerable<CertificateStatus> Certificates => listeners.Select(static one => one.Tls?.Describe()).OfType<CertificateStatus>();

    internal NodeQuotas Quotas => quotas;

    /// <summary>Open connections.</summary>
    public int ConnectionCount => connections.Count;

    /// <summary>Connections that wait since their clients are above a quota.</summary>
    internal int PausedCount => pauses.Count;

    /// <summary>Connections that wait to come in, since others came fast before them.</summary>
    internal int DelayedCount => arrivals.Delayed;

    /// <summary>Takes the ports.</summary>
    /// <exception cref="ListenerException">An address is not this machine's, a port is in use, or there is no certificate to be had: the message names the listener and what to do.</exception>
    public void Bind()
    {
        try
        {
            foreach (var options in this.options)
            {
                var listener = new Listener(options, network.ListenBacklog);
                listeners.Add(listener);
                if (options.Tls is { } tls)
                {
                    listener.Tls = Encrypt(listener.Bound, tls);
                }
                else if (options.Protocol.UsesTls())
                {
                    throw new ListenerException($"listener {options.Name} requires TLS, but has no TLS settings");
                }
            }
        }
        catch
        {
            CloseListeners();
            throw;
        }

        if (listeners.Exists(static listener => listener.Tls is not null))
        {
            // Files are read elsewhere: everybody waits for who hears of new metadata.
            live?.Follow(_ => ThreadPool.UnsafeQueueUserWorkItem(static host => host.Reload(), this, preferLocal: false));
        }
    }

    public string? ProblemOf(string listener, TlsOptions next) => listeners.Find(one => one.Bound.Name == listener)?.Tls?.ProblemOf(next);

    public void Reload()
    {
        foreach (var listener in listeners.Where(static listener => listener.Tls is not null))
        {
            if (!stopping.IsCancellationRequested && CurrentTls(listener.Bound.Name) is { } latest)
            {
                listener.Tls!.Use(latest);
            }
        }
    }

    /// <summary>Begins to accept connections.</summary>
    public void Start()
    {
        if (listeners.Count == 0)
        {
            Bind();
        }

        foreach (var listener in listeners)
        {
            var bound = listener.Bound;
            NetworkTrace.Listening(logger, bound.Name, bound.Address, bound.AdvertisedHost, bound.AdvertisedPort);
        }

        accepting = Task.WhenAll(listeners.Select(AcceptAsync));
        var interval = SweepInterval();
        sweepTimer = time.CreateTimer(static state => ((ListenerHost)state!).Sweep(), this, interval, interval);
        lookTimer = time.CreateTimer(static state => ((ListenerHost)state!).LookForStalled(), this, LookInterval, LookInterval);
        isolationTimer = Isolation?.Start(connections);
        if (MetadataAge is { } limit)
        {
            metadataAgeTimer = time.CreateTimer(_ => CloseAllIfExceeded(limit), null, ShortestSweepInterval, ShortestSweepInterval);
        }
    }

    /// <summary>Serves a client of this process, which needs no socket, as if it had come to the first listener.</summary>
    public void Serve(IByteTransport transport)
    {
        var remote = new IPEndPoint(IPAddress.Loopback, 0);
        if (!stopping.IsCancellationRequested && connections.TryAdmit(remote.Address, listeners[0].Bound.Name, out _, out _))
        {
            Begin(listeners[0], remote, info => new KafkaConnection(services, Wired(transport), info));
        }
        else
        {
            transport.Dispose();
        }
    }

    /// <summary>
    /// Tries every advertised address from here, and logs those that cannot be reached: clients would be told an address that leads nowhere.
    /// </summary>
    /// <returns>Whether all can be reached.</returns>
    public Task<bool> CheckAdvertisedAsync() => Advertised.RunAsync(Listeners);

    /// <summary>
    /// Stops accepting, starts no further requests, and waits until those in progress are answered; after <paramref name="timeout"/> the rest is cut.
    /// </summary>
    public Task StopAsync(TimeSpan timeout)
    {
        lock (listeners)
        {
            return stopped ??= StopOnceAsync(timeout);
        }
    }

    /// <summary>Stops without waiting for requests in progress, also when <see cref="StopAsync"/> is still waiting for them.</summary>
    public async ValueTask DisposeAsync()
    {
        var stopped = StopAsync(TimeSpan.Zero);
        CutConnections();
        await stopped.ConfigureAwait(false);
        buffers.Dispose();
        metrics.Dispose();
        stopping.Dispose();
        handshakeTurns.Dispose();
    }

    /// <summary>Serves a caller that a service has already authenticated. Takes ownership of the transport.</summary>
    /// <exception cref="IOException">The node is stopping, the listener is unknown, or a connection limit is reached.</exception>
    internal void Serve(IByteTransport transport, CallerIdentity caller)
    {
        try
        {
            // StopAsync takes the same lock, so it cannot miss this connection.
            lock (listeners)
            {
                BeginAs(caller, transport);
            }
        }
        catch
        {
            transport.Dispose();
            throw;
        }
    }

    internal ListenerAccess AccessOf(string listener) => new(OptionsOf(listener), logins.GetValueOrDefault(listener), services);

    private ListenerOptions OptionsOf(string listener) =>
        options.FirstOrDefault(one => one.Name == listener) ?? throw new IOException($"this node has no listener named {listener}");

    private void BeginAs(CallerIdentity caller, IByteTransport transport)
    {
        var listener = stopping.IsCancellationRequested ? throw new IOException("the node is stopping") : OptionsOf(caller.Listener!);
        var remote = new IPEndPoint(AddressQuotas.Plain(caller.Address), 0);
        if (!connections.TryAdmit(remote.Address, listener.Name, out var limit, out var setting, caller.IsNode))
        {
            metrics.Refused();
            NetworkTrace.Refused(connectionLogger, listener.Name, remote.Address, limit, setting);
            throw new IOException($"{limit} connections are open, the maximum that {setting} allows");
        }

        var info = new ConnectionInfo(connections.NextId(), listener, remote, stopping.Token)
        {
            IsNode = caller.IsNode,
            Appends = caller.Appends,
            IsOfService = true,
            Origin = caller.Origin,
        };
        if (Principal.Of(caller) is var principal && principal != Principal.Anonymous)
        {
            info.Authenticate(principal, new Authentication("HTTP"));
        }

        var own = caller.IsNode && services.Authorizer is not null ? services with { Authorizer = new AllowAllAuthorizer() } : services;
        var connection = new KafkaConnection(own, Wired(transport), info);
        connections.Add(connection);
        metrics.Accepted();

        // The connection outlives the HTTP request that opened it, and must not inherit its execution context.
        ThreadPool.UnsafeQueueUserWorkItem(started => _ = RunAsync(started), connection, preferLocal: false);
    }

    private async Task StopOnceAsync(TimeSpan timeout)
    {
        // Up to the first await everything happens before the caller goes on.
        stopping.Cancel();
        CloseListeners();
        DrainConnections();
        await accepting.ConfigureAwait(false);
        DrainConnections();
        foreach (var timer in new[] { sweepTimer, lookTimer, isolationTimer, metadataAgeTimer }.OfType<ITimer>())
        {
            await timer.DisposeAsync().ConfigureAwait(false);
        }

        foreach (var mechanisms in logins.Values)
        {
            mechanisms.Stop();
        }

        var allGone = connections.WhenEmptyAsync();
        if (!allGone.IsCompleted && timeout > TimeSpan.Zero)
        {
            await Task.WhenAny(allGone, Task.Delay(timeout, time)).ConfigureAwait(false);
        }

        if (CutConnections() is var cut and > 0 && timeout > TimeSpan.Zero)
        {
            NetworkTrace.ConnectionsCut(logger, cut, timeout.TotalSeconds);
        }

        await allGone.ConfigureAwait(false);
        pauses.Dispose();
        auditor?.Sweep(isLast: true);
        connectionLogger.Sweep(isLast: true);
    }

    private void DrainConnections()
    {
        foreach (var connection in connections.Snapshot())
        {
            connection.Drain();
        }
    }

    private int CutConnections()
    {
        var left = connections.Snapshot();
        foreach (var connection in left)
        {
            connection.Close("the node stopped");
        }

        return left.Count;
    }

    /// <summary>Ends the requests that wait, such as fetches. A new request closes its connection itself.</summary>
    private void CloseAllIfExceeded(MetadataAgeLimit limit)
    {
        if (limit.IsExceeded())
        {
            foreach (var connection in connections.Snapshot())
            {
                connection.Close(MetadataAgeLimit.Reason);
            }
        }
    }

    private void CloseListeners()
    {
        foreach (var listener in listeners)
        {
            listener.Close();
        }
    }

    /// <summary>By what was set at run time, or else by what the node was started with: it must not stay away because of a file that somebody moved.</summary>
    private ListenerTls Encrypt(BoundListener listener, TlsOptions started)
    {
        var latest = CurrentTls(listener.Name);
        try
        {
            return ListenerTls.Open(listener, latest ?? started, handshakeTurns, logger, time);
        }
        catch (ListenerException) when (latest is not null && latest != started)
        {
            return ListenerTls.Open(listener, started, handshakeTurns, logger, time);
        }
    }

    private TlsOptions? CurrentTls(string listener) => live?.Current.Listeners.FirstOrDefault(one => one.Name == listener)?.Tls;

    private async Task AcceptAsync(Listener listener)
    {
        var name = listener.Bound.Name;
        while (!stopping.IsCancellationRequested)
        {
            Socket socket;
            try
            {
                await connections.WhenRoomAsync(name, limit => NetworkTrace.ListenerFull(connectionLogger, name, limit), time, stopping.Token).ConfigureAwait(false);
                socket = await listener.Socket.AcceptAsync(stopping.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (stopping.IsCancellationRequested && exception is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException exception)
            {
                // Out of file descriptors, for example: the same would happen at once again.
                NetworkTrace.AcceptFailed(logger, name, exception.Message);
                await Task.Delay(ShortestSweepInterval, time).ConfigureAwait(false);
                continue;
            }

            await AdmitAsync(listener, socket).ConfigureAwait(false);
        }
    }

    private async Task AdmitAsync(Listener listener, Socket socket, bool mayWaitForHeader = false)
    {
        var name = listener.Bound.Name;
        try
        {
            if (!TryKeep(socket, AddressQuotas.Plain(((IPEndPoint)socket.RemoteEndPoint!).Address), name))
            {
                return;
            }

            if (!mayWaitForHeader && Admission.IsProxied(socket))
            {
                _ = AdmitAsync(listener, socket, mayWaitForHeader: true);
            }
            else if (await Admission.FindClientAsync(socket).ConfigureAwait(false) is not { } remote)
            {
                socket.Dispose();
            }
            else if (await arrivals.EnterAsync(socket, remote.Address, name, stopping.Token).ConfigureAwait(false))
            {
                // StopAsync takes the same lock, so it cannot miss this connection.
                lock (listeners)
                {
                    stopping.Token.ThrowIfCancellationRequested();
                    Serve(listener, socket, remote);
                }
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The client is already gone, or the node stops.
            socket.Dispose();
        }
    }

    /// <summary>Closes a new connection if the remaining file descriptors are needed for files and for other nodes.</summary>
    private bool TryKeep(Socket socket, IPAddress remote, string listener)
    {
        var budget = DescriptorBudget.Current;
        if (!DescriptorBudget.Reaches(socket.SafeHandle, budget.ClientCeiling))
        {
            return true;
        }

        socket.Dispose();
        metrics.Refused();
        NetworkTrace.Refused(connectionLogger, listener, remote, connections.Count, $"the limit of {budget.Limit} open files (ulimit -n)");
        return false;
    }

    private void Serve(Listener listener, Socket socket, IPEndPoint remote)
    {
        if (!connections.TryAdmit(remote.Address, listener.Bound.Name, out var limit, out var setting))
        {
            metrics.Refused();
            NetworkTrace.Refused(connectionLogger, listener.Bound.Name, remote.Address, limit, setting);
            Failures.OnLimit(listener.Bound.Name, remote.Address, limit, setting);
            socket.Dispose();
            return;
        }

        Begin(listener, remote, info =>
        {
            ClientSocket.Configure(socket, network);
            info.Lease = quotas.Memory is { } budget ? ClientSocket.CreateLease(budget, socket, listener.Tls is not null) : null;
            if (listener.Options.AdvertisesRoute)
            {
                info.RouteHost = ClientRoute.FindHost(remote.Address, AddressQuotas.Plain(((IPEndPoint)socket.LocalEndPoint!).Address));
            }

            return listener.Tls is { } tls ? new KafkaConnection(services, Wired(tls.Encrypt(socket)), info, tls) : new KafkaConnection(services, Wired(new SocketTransport(socket)), info);
        });
    }

    /// <summary>Runs a connection that was admitted.</summary>
    private void Begin(Listener listener, IPEndPoint remote, Func<ConnectionInfo, KafkaConnection> open)
    {
        try
        {
            var connection = open(new ConnectionInfo(connections.NextId(), listener.Options, remote, stopping.Token)
            {
                Sasl = listener.Options.Protocol.UsesSasl() ? Converse(listener.Options.Name, remote.Address) : null,
            });
            connections.Add(connection);
            metrics.Accepted();
            _ = RunAsync(connection);
        }
        catch
        {
            connections.Dismiss(remote.Address, listener.Bound.Name);
            throw;
        }
    }

    private IByteTransport Wired(IByteTransport transport) => Wires is null ? transport : new WiredTransport(transport, Wires);

    /// <summary>By itself, so that what belongs to logins is only loaded where there are any.</summary>
    private SaslConversation Converse(string listener, IPAddress from) => new(logins[listener], time, from);

    private async Task RunAsync(KafkaConnection connection)
    {
        // Who has much to say at once must not keep the next ones from being accepted.
        await Task.Yield();
        if (Isolation is { } isolation)
        {
            await isolation.DelayAsync().ConfigureAwait(false);
        }

        await connection.RunAsync().ConfigureAwait(false);
        connections.Remove(connection);
        connections.Dismiss(connection.Info.Remote.Address, connection.Info.Listener.Name);
        metrics.Closed();
    }

    /// <summary>One coarse timer for all connections: an idle one is closed up to an eighth of the limit late.</summary>
    private TimeSpan SweepInterval() => limits.ConnectionsMaxIdleMs < 0 ? LongestSweepInterval : TimeSpan.FromTicks(Math.Clamp(
        DurationLimit.ToTimeSpan(limits.ConnectionsMaxIdleMs).Ticks / 8, ShortestSweepInterval.Ticks, LongestSweepInterval.Ticks));

    private void LookForStalled()
    {
        looks++;
        pauses.LookAtClients();
        if (logins.Count > 0 && logins.Values.First().Admission?.Passwords is { } passwords && passwords != checkedPasswords)
        {
            checkedPasswords = passwords;
            foreach (var connection in connections.Snapshot().Where(static one => one.Info is { IsClosed: false, Sasl.IsDeleted: true }))
            {
                connection.CloseExpired();
            }
        }

        if (buffers.Waiting > 0)
        {
            foreach (var connection in connections.Snapshot())
            {
                connection.CloseIfStalled(looks);
            }
        }
    }

    private void Sweep()
    {
        var limit = limits.ConnectionsMaxIdleMs >= 0 ? DurationLimit.ToTimeSpan(limits.ConnectionsMaxIdleMs) : TimeSpan.MaxValue;
        foreach (var connection in connections.Snapshot())
        {
            connection.CloseIfIdle(limit);
            connection.CloseIfNotLoggedIn();
        }

        auditor?.Sweep();
        connectionLogger.Sweep();
        buffers.Trim();
        quotas.Meters.Sweep(MonotonicTime.Of(quotaTime));
    }
}
