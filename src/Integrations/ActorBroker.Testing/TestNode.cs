using System.Diagnostics.CodeAnalysis;
using ActorBroker.Engine;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Network;
using ActorBroker.Node;
using ActorBroker.Services;
using ActorBroker.Storage.Files;
using ActorBroker.Testing.Disks;
using ActorBroker.Testing.Timing;
using Akka.Cluster;

namespace ActorBroker.Testing;

/// <summary>A node of a <see cref="TestKafka"/> cluster. Do not call its methods concurrently.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Stopping the node disposes its services.")]
public sealed class TestNode
{
    private readonly Func<int, BrokerOptions> optionsAt;
    private readonly Func<IFileSystem, NodeEnvironment> environmentOn;
    private readonly NodeDisk disk;
    private BrokerNode? node;
    private NodeServices? services;
    private Uri? httpAddress;
    private Uri? eventGrid;
    private (Uri Protocol, Uri Management)? amqp;
    private (Uri Tcp, Uri WebSocket)? mqtt;
    private (Uri Tcp, Uri WebSocket)? stomp;

    /// <param name="optionsAt">With which it starts, by the port for clients.</param>
    /// <param name="environmentOn">What it has of this process, by its disk.</param>
    /// <param name="port">
    /// Where clients find it; 0 for any, which only a node alone may have: others start again by themselves when their
    /// cluster went on without them.
    /// </param>
    internal TestNode(
        int id, IFileSystem files, Func<int, BrokerOptions> optionsAt, Func<IFileSystem, NodeEnvironment> environmentOn, int port)
    {
        (Id, Port) = (id, port);
        disk = new NodeDisk(files);
        this.optionsAt = optionsAt;
        this.environmentOn = environmentOn;
    }

    /// <summary>Gets the node id, starting at 1.</summary>
    public int Id { get; }

    /// <summary>Gets the client port, which stays the same across restarts.</summary>
    public int Port { get; private set; }

    /// <summary>Gets the base URL of the console and the HTTP APIs, which stays the same across restarts.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Http"/> is not set.</exception>
    public Uri HttpAddress => httpAddress
        ?? throw new InvalidOperationException(
            $"Node {Id} has no HTTP port; set {nameof(TestKafkaOptions)}.{nameof(TestKafkaOptions.Http)}");

    /// <summary>
    /// Gets the <c>amqp</c> URI, or with TLS the <c>amqps</c> URI, without credentials. It stays the same across
    /// restarts.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Amqp"/> is not set.</exception>
    public Uri AmqpAddress => AmqpAddresses.Protocol;

    /// <summary>Gets the base URL of RabbitMQ's management API, which stays the same across restarts.</summary>
    /// <inheritdoc cref="AmqpAddress" path="/exception"/>
    public Uri AmqpManagementAddress => AmqpAddresses.Management;

    /// <summary>
    /// Gets the connection string for Azure's Service Bus and Event Hubs SDKs, including the administration client. It
    /// has the key of the first user, or else the first of <c>azure.keys</c>, or else that of Microsoft's emulator.
    /// </summary>
    /// <inheritdoc cref="AmqpAddress" path="/exception"/>
    public string AzureConnectionString => optionsAt(Port).Azure.Keys.Keys.FirstOrDefault() is { } first
        ? AzureConnectionStringOf(first)
        : ConnectionStringOf("RootManageSharedAccessKey", "SAS_KEY_VALUE");

    /// <summary>Gets the base URL of Event Grid's API, which stays the same across restarts.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.EventGrid"/> is not set.</exception>
    public Uri EventGridAddress => eventGrid
        ?? throw new InvalidOperationException(
            $"Node {Id} has no Event Grid port; set {nameof(TestKafkaOptions)}.{nameof(TestKafkaOptions.EventGrid)}");

    /// <summary>
    /// Gets the <c>mqtt</c> URI, or with TLS the <c>mqtts</c> URI, without credentials. It stays the same across
    /// restarts.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Mqtt"/> is not set.</exception>
    public Uri MqttAddress => MqttAddresses.Tcp;

    /// <summary>Gets the <c>ws</c> URI, or with TLS the <c>wss</c> URI, of MQTT over WebSocket.</summary>
    /// <inheritdoc cref="MqttAddress" path="/exception"/>
    public Uri MqttWebSocketAddress => MqttAddresses.WebSocket;

    /// <summary>Gets the <c>tcp</c> URI, or with TLS the <c>ssl</c> URI, of STOMP. It stays the same across restarts.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Stomp"/> is not set.</exception>
    public Uri StompAddress => StompAddresses.Tcp;

    /// <summary>Gets the <c>ws</c> URI, or with TLS the <c>wss</c> URI, of STOMP over WebSocket.</summary>
    /// <inheritdoc cref="StompAddress" path="/exception"/>
    public Uri StompWebSocketAddress => StompAddresses.WebSocket;

    internal bool HasAmqp { get; init; }

    /// <summary>Gets the node's own clock; null unless <see cref="TestKafkaOptions.HasMachineClocks"/> is set.</summary>
    internal MachineClock? Clock { get; init; }

    internal TimeProvider ServiceTime { get; init; } = TimeProvider.System;

    internal IEnumerable<string> PortProblems => services!.PortProblems.Select(static problem => problem.Text);

    internal bool HasMqtt { get; init; }

    internal bool HasStomp { get; init; }

    /// <summary>Gets or sets the changes to this node's settings at its next start.</summary>
    internal Func<BrokerOptions, BrokerOptions> Reconfigure { get; set; } = static options => options;

    /// <summary>Gets the function that lists the node's services.</summary>
    internal Func<BrokerOptions, ServiceEntry[]> Catalog { get; init; } = ServiceCatalog.Of;

    /// <summary>Gets whether the node is running.</summary>
    public bool IsRunning => node is { Ended.IsCompleted: false };

    /// <summary>
    /// Gets or sets whether the node's disk is full. A change takes effect immediately: the node rejects produce
    /// requests and keeps running on its reserved space (<c>MinFreeBytes</c>).
    /// </summary>
    public bool IsDiskFull
    {
        get => disk.IsFull;
        set
        {
            disk.IsFull = value;
            foreach (var directory in Parts?.Start.Logs.Directories ?? [])
            {
                directory.State.RefreshSpace(optionsAt(Port).Storage.MinFreeBytes, out _);
            }
        }
    }

    internal bool HasEventGrid { get; init; }

    /// <summary>A node without keys accepts any. It is in Base64, so that the SDKs can sign tokens with it.</summary>
    internal string EventGridKey => optionsAt(Port).Azure.Keys.Values.FirstOrDefault()?.Primary.Value ?? "AnyKeyWillDo";

    internal INodeGateway Gateway => node!.Gateway;

    /// <summary>Gets what <c>doctor</c> reports about the node's services.</summary>
    internal IReadOnlyList<string> ServiceProblems => services!.Attach(new NodeEnvironment()).ServiceProblems!();

    internal NodeParts? Parts => node?.Parts;

    internal Akka.Actor.ActorSystem? Actors => Parts?.Start.System;

    internal string ActorTree => node?.DescribeActors() ?? "";

    /// <summary>What the node knows of its cluster; null before it does.</summary>
    internal ClusterImage? Image => State?.Image;

    internal Storage.LogManager? Logs => Parts?.Start.Logs;

    internal ClusterState? State => Parts?.Broker.Cluster;

    internal IReadOnlyList<MailboxLoad> MailboxLoads => Parts is { Start: var start } ? MailboxLoad.Of(start.System, start.Node) : [];

    private (Uri Protocol, Uri Management) AmqpAddresses => amqp
        ?? throw new InvalidOperationException(
            $"Node {Id} has no AMQP port; set {nameof(TestKafkaOptions)}.{nameof(TestKafkaOptions.Amqp)}");

    private (Uri Tcp, Uri WebSocket) MqttAddresses => mqtt
        ?? throw new InvalidOperationException(
            $"Node {Id} has no MQTT port; set {nameof(TestKafkaOptions)}.{nameof(TestKafkaOptions.Mqtt)}");

    private (Uri Tcp, Uri WebSocket) StompAddresses => stomp
        ?? throw new InvalidOperationException(
            $"Node {Id} has no STOMP port; set {nameof(TestKafkaOptions)}.{nameof(TestKafkaOptions.Stomp)}");

    /// <summary>Restarts the node with the same data and port, and completes when it serves clients.</summary>
    /// <exception cref="InvalidOperationException">The node is already running.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        if (IsRunning)
        {
            throw new InvalidOperationException($"Node {Id} is already running; call {nameof(KillAsync)} to stop it");
        }

        var (options, environment) = (Reconfigure(optionsAt(Port)), environmentOn(disk));
        if (options.Console.Enabled)
        {
            var listener = new HostPort("127.0.0.1", httpAddress?.Port ?? LoopbackPorts.Take(this));
            options = options with { Console = options.Console with { Listener = listener } };
        }

        options = HasAmqp ? WithAmqp(options) : options;
        options = HasMqtt ? WithMqtt(options) : options;
        options = HasStomp ? WithStomp(options) : options;
        options = HasEventGrid ? WithEventGrid(options) : options;
        await StopServicesAsync().ConfigureAwait(false);
        int?[] ports =
        [
            Port, httpAddress?.Port, amqp?.Protocol.Port, amqp?.Management.Port, mqtt?.Tcp.Port, mqtt?.WebSocket.Port, stomp?.Tcp.Port,
            stomp?.WebSocket.Port, eventGrid?.Port,
        ];
        await LoopbackPorts.WaitUntilFreeAsync(services is null ? [] : ports, cancellation).ConfigureAwait(false);
        services = new NodeServices(options, Catalog(options), Clock ?? ServiceTime, environment.Loggers, Clock is not null);
        if (services.PortProblems.Find(problem => (HasAmqp && problem.Service.StartsWith("amqp", StringComparison.Ordinal))
            || (HasMqtt && problem.Service == "mqtt") || (HasStomp && problem.Service == "stomp")
            || (HasEventGrid && problem.Service == "event-grid")).Text is { } failure)
        {
            throw new IOException($"Node {Id} {failure}");
        }

        if (options.Console.Enabled)
        {
            httpAddress = new Uri(services.Url
                ?? throw new IOException($"Node {Id} failed to listen on {options.Console.Listener}: {services.ConsoleFailure}"));
        }

        var attached = services.Attach(environment);
        attached = Clock is null ? attached with { Clocks = environment.Clocks } : attached;
        node = await BrokerNode.StartAsync(options, attached).ConfigureAwait(false);
        services.Follow(node);
        await node.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        Port = node.Listeners[0].Address.Port;

        // The node does this in the background. If that ran late, it would sync records that a power failure should lose.
        Parts?.Start.Logs.SettleRecovery();
    }

    /// <summary>
    /// Stops the node abruptly, like <c>kill -9</c>, without notifying other nodes. Its logs are not closed cleanly,
    /// but keep all written data.
    /// </summary>
    /// <param name="losesPower">
    /// Whether to simulate a power failure, which discards half of the data that was not fsynced, even if it was
    /// acknowledged.
    /// </param>
    /// <returns>The number of log bytes lost.</returns>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public async Task<long> KillAsync(bool losesPower = false)
    {
        if (!IsRunning)
        {
            throw new InvalidOperationException($"Node {Id} is not running; call {nameof(StartAsync)} to start it");
        }

        await EndAsync(closesLogs: false).ConfigureAwait(false);
        return losesPower ? disk.LosePower() : 0;
    }

    /// <summary>Connects a client of this process without a socket.</summary>
    internal void Connect(IByteTransport client) => node!.Serve(client);

    /// <summary>Connects an in-process client. Returns false while the node is stopped or starting.</summary>
    internal bool TryConnect(IByteTransport client)
    {
        if (node is not { Listeners.Count: > 0 } serving)
        {
            return false;
        }

        serving.Serve(client);
        return true;
    }

    /// <summary>Simulates a power failure of a killed node that damages only some topics. Returns the number of lost bytes.</summary>
    internal long LoseUnsyncedTail(params string[] topics) => disk.LosePower(
        path => topics.Any(topic => Path.GetFileName(Path.GetDirectoryName(path))!.StartsWith($"{topic}-", StringComparison.Ordinal)));

    /// <summary>Fills its disk.</summary>
    /// <param name="seen">Called each time when the node finds no room.</param>
    internal void FillDisk(Action seen)
    {
        disk.FoundFull = seen;
        IsDiskFull = true;
    }

    /// <summary>Takes other nodes of the cluster for silent, without waiting until their silence has lasted.</summary>
    internal void Miss(Func<int, bool> whom)
    {
        if (IsRunning && Parts?.Start is { Links: not null, System: var system })
        {
            var cluster = Cluster.Get(system);
            foreach (var member in cluster.State.Members.Where(member => whom(MemberNode.NodeOf(member).Value)))
            {
                PromptFailureDetector.MarkEnded(cluster, member.Address);
            }
        }
    }

    /// <summary>Ends it without handing over anything.</summary>
    internal async Task EndAsync(bool closesLogs)
    {
        if (closesLogs)
        {
            await StopServicesAsync().ConfigureAwait(false); // The services of a killed node get no chance to flush.
        }

        if (node is { } running)
        {
            node = null;
            await running.AbandonAsync(closesLogs).ConfigureAwait(false);
            await running.DisposeAsync().ConfigureAwait(false);
        }

        await StopServicesAsync().ConfigureAwait(false);
    }

    /// <inheritdoc cref="NodeServices.FindBusyQueueAsync"/>
    internal Task<string?> FindBusyQueueAsync() => services?.FindBusyQueueAsync() ?? Task.FromResult<string?>(null);

    /// <inheritdoc cref="NodeServices.FindDeadlineMsAsync"/>
    internal Task<long> FindDeadlineMsAsync(long afterMs) =>
        Clock is null && services is not null ? services.FindDeadlineMsAsync(afterMs) : Task.FromResult(long.MaxValue);

    /// <inheritdoc cref="NodeServices.ImportAzureConfigAsync"/>
    internal Task<List<string>> ImportAzureConfigAsync(byte[] file, CancellationToken cancellation) =>
        services!.ImportAzureConfigAsync(file, cancellation);

    internal string AzureConnectionStringOf(string user)
    {
        var keys = optionsAt(Port).Azure.Keys;
        return optionsAt(Port).Azure.FindKey(user) is { } key
            ? ConnectionStringOf(user, key.Primary.Value)
            : throw new ArgumentException(
                $"The cluster was started without user '{user}'{TestKafkaOptions.Nearest(user, keys.Keys)}", nameof(user));
    }

    private string ConnectionStringOf(string name, string key) =>
        $"Endpoint=sb://127.0.0.1:{AmqpAddress.Port};SharedAccessKeyName={name};SharedAccessKey={key}"
        + (AmqpAddress.Scheme == "amqp" ? ";UseDevelopmentEmulator=true" : "");

    private BrokerOptions WithAmqp(BrokerOptions options)
    {
        var tls = options.Listeners[0].Tls;
        var suffix = tls is null ? "" : "s";
        amqp ??= (new($"amqp{suffix}://127.0.0.1:{LoopbackPorts.Take(this)}"),
            new($"http{suffix}://127.0.0.1:{LoopbackPorts.Take(this)}"));
        var listener = new HostPort("127.0.0.1", AmqpAddress.Port);
        return options with
        {
            Amqp = options.Amqp with
            {
                Listener = tls is null ? listener : null,
                TlsListener = tls is null ? null : listener,
                Tls = tls,
                ManagementListener = new HostPort("127.0.0.1", AmqpManagementAddress.Port),
            },
        };
    }

    private BrokerOptions WithMqtt(BrokerOptions options)
    {
        var tls = options.Listeners[0].Tls;
        var suffix = tls is null ? "" : "s";
        mqtt ??= (new($"mqtt{suffix}://127.0.0.1:{LoopbackPorts.Take(this)}"),
            new($"ws{suffix}://127.0.0.1:{LoopbackPorts.Take(this)}/mqtt"));
        var (tcp, webSocket) = (new HostPort("127.0.0.1", MqttAddress.Port), new HostPort("127.0.0.1", MqttWebSocketAddress.Port));
        return options with
        {
            Mqtt = tls is null
                ? options.Mqtt with { Listener = tcp, WebSocketListener = webSocket }
                : options.Mqtt with { TlsListener = tcp, WebSocketTlsListener = webSocket, Tls = tls },
        };
    }

    private BrokerOptions WithStomp(BrokerOptions options)
    {
        var tls = options.Listeners[0].Tls;
        stomp ??= (new($"{(tls is null ? "tcp" : "ssl")}://127.0.0.1:{LoopbackPorts.Take(this)}"),
            new($"{(tls is null ? "ws" : "wss")}://127.0.0.1:{LoopbackPorts.Take(this)}/ws"));
        var tcp = new HostPort("127.0.0.1", StompAddress.Port);
        var webSocket = new HostPort("127.0.0.1", StompWebSocketAddress.Port);
        return options with
        {
            Amqp = options.Amqp with { Tls = options.Amqp.Tls ?? tls },
            Stomp = tls is null
                ? options.Stomp with { Listener = tcp, WebSocketListener = webSocket }
                : options.Stomp with { TlsListener = tcp, WebSocketTlsListener = webSocket },
        };
    }

    private BrokerOptions WithEventGrid(BrokerOptions options)
    {
        var tls = options.Listeners[0].Tls;
        eventGrid ??= new($"{(tls is null ? "http" : "https")}://127.0.0.1:{LoopbackPorts.Take(this)}");
        var listener = new HostPort("127.0.0.1", eventGrid.Port);
        return options with
        {
            Amqp = options.Amqp with { Tls = options.Amqp.Tls ?? tls },
            EventGrid = tls is null ? options.EventGrid with { Listener = listener } : options.EventGrid with { TlsListener = listener },
        };
    }

    private ValueTask StopServicesAsync() => services?.DisposeAsync() ?? ValueTask.CompletedTask;
}
