using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Node;
using ActorBroker.Storage.Files;
using ActorBroker.Testing.Timing;
using ActorBroker.Testing.Disks;
using ActorBroker.Testing.Remoting;

namespace ActorBroker.Testing;

/// <summary>
/// An in-process Kafka cluster of real ActorBroker nodes. The nodes listen on 127.0.0.1, so any Kafka client can
/// connect to <see cref="BootstrapServers"/>. Any number of clusters can run concurrently.
/// </summary>
public sealed partial class TestKafka : IAsyncDisposable
{
    private readonly TestKafkaOptions options;
    private readonly TestCertificate? certificate;
    private readonly MemoryDisk? memory;
    private readonly TestNode[] nodes;
    private readonly Lazy<KafkaAdmin> admin;
    private readonly ClusterTime clock = new();
    private readonly RecentWarnings warnings;
    private readonly ClusterWires wires = new();
    private readonly FaultTable faults;
    private int isDisposed;

    private TestKafka(TestKafkaOptions options)
    {
        PrivateLibraries.Register();
        this.options = options;
        warnings = new(options.Loggers);
        faults = new FaultTable(() => nodes?.FirstOrDefault(static node => node.IsRunning)?.Image, wires, () => nodes!);
        certificate = options.Tls ? TestCertificate.Create() : null;
        memory = options.DataDirectory is null ? new MemoryDisk(options.MemoryBytes) : null;
        var common = NodeSettings.Common(options, certificate);
        int[] ports = options.Brokers == 1 ? [] : [.. Enumerable.Range(0, options.Brokers).Select(_ => LoopbackPorts.Take(this))];
        nodes = [.. Enumerable.Range(0, options.Brokers).Select(index => new TestNode(
            index + 1, memory ?? (IFileSystem)RealFileSystem.Instance, port => NodeSettings.Of(common, options, index, DirectoryOf(index + 1), port, ports, wires.Id), disk => EnvironmentOf(index + 1, disk),
            port: ports.Length == 0 ? 0 : LoopbackPorts.Take(this))
        {
            Catalog = options.Catalog, HasAmqp = options.Amqp, HasMqtt = options.Mqtt, HasStomp = options.Stomp,
            HasEventGrid = options.EventGrid,
            Clock = options.HasMachineClocks ? new(clock.Services) : null, ServiceTime = clock.Services,
        })];
        admin = new Lazy<KafkaAdmin>(() => new KafkaAdmin(new ClientOptions { BootstrapServers = BootstrapServers, Security = SecurityOfFirst(), ClientId = FaultTable.OwnClientId }));
    }

    /// <summary>Gets the value for the clients' <c>bootstrap.servers</c>.</summary>
    public string BootstrapServers => string.Join(',', nodes.Select(static node => $"127.0.0.1:{node.Port}"));

    /// <summary>Gets the value for the clients' <c>schema.registry.url</c>: one URL for each node, separated by commas.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Http"/> is not set.</exception>
    public string SchemaRegistryUrl => string.Join(',', nodes.Select(static node => new Uri(node.HttpAddress, "registry")));

    /// <summary>Gets the first node's <see cref="TestNode.AmqpAddress"/>. Every node serves all queues.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Amqp"/> is not set.</exception>
    public Uri AmqpAddress => nodes[0].AmqpAddress;

    /// <summary>Gets the first node's <see cref="TestNode.AmqpManagementAddress"/>.</summary>
    /// <inheritdoc cref="AmqpAddress" path="/exception"/>
    public Uri AmqpManagementAddress => nodes[0].AmqpManagementAddress;

    /// <summary>Gets the first node's <see cref="TestNode.AzureConnectionString"/>. Every node serves all entities and hubs.</summary>
    /// <inheritdoc cref="AmqpAddress" path="/exception"/>
    public string AzureConnectionString => nodes[0].AzureConnectionString;

    /// <summary>Gets the first node's <see cref="TestNode.EventGridAddress"/>, which is the endpoint of namespace topics.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.EventGrid"/> is not set.</exception>
    public Uri EventGridAddress => nodes[0].EventGridAddress;

    /// <summary>Gets the key for Event Grid's SDKs: that of the first user, or else the first of <c>azure.keys</c>, or else any.</summary>
    public string EventGridKey => nodes[0].EventGridKey;

    /// <summary>Gets the first node's <see cref="TestNode.MqttAddress"/>. Every node serves all topics and sessions.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Mqtt"/> is not set.</exception>
    public Uri MqttAddress => nodes[0].MqttAddress;

    /// <summary>Gets the first node's <see cref="TestNode.MqttWebSocketAddress"/>.</summary>
    /// <inheritdoc cref="MqttAddress" path="/exception"/>
    public Uri MqttWebSocketAddress => nodes[0].MqttWebSocketAddress;

    /// <summary>Gets the first node's <see cref="TestNode.StompAddress"/>. Every node serves all destinations.</summary>
    /// <exception cref="InvalidOperationException"><see cref="TestKafkaOptions.Stomp"/> is not set.</exception>
    public Uri StompAddress => nodes[0].StompAddress;

    /// <summary>Gets the first node's <see cref="TestNode.StompWebSocketAddress"/>.</summary>
    /// <inheritdoc cref="StompAddress" path="/exception"/>
    public Uri StompWebSocketAddress => nodes[0].StompWebSocketAddress;

    /// <summary>Gets the nodes, ordered by id. Ids start at 1.</summary>
    public IReadOnlyList<TestNode> Nodes => nodes;

    /// <summary>Gets the fault injector.</summary>
    public FaultTable Faults => faults;

    /// <summary>Gets the PEM certificate that clients must trust; null without TLS.</summary>
    public string? CertificatePem => certificate?.Pem;

    /// <summary>Gets an admin client with full permissions. It is disposed with the cluster.</summary>
    /// <exception cref="ObjectDisposedException">The cluster was stopped.</exception>
    public KafkaAdmin Admin
    {
        get
        {
            ThrowIfDisposed();
            return admin.Value;
        }
    }

    /// <summary>
    /// Starts a cluster, and completes when all nodes have joined and serve clients and the configured topics exist.
    /// </summary>
    /// <exception cref="ArgumentException">The options are invalid, or a <c>Config.json</c> has an entity that is.</exception>
    /// <exception cref="Configuration.OptionsException">
    /// A setting is unknown or has an invalid value. The message suggests a correction.
    /// </exception>
    /// <exception cref="Storage.LogDirectoryException">Another running cluster uses the data directory.</exception>
    /// <exception cref="IOException">A port cannot be opened.</exception>
    /// <exception cref="KafkaException">A topic or an ACL was rejected. The message names it.</exception>
    /// <exception cref="TimeoutException">The cluster did not start in a minute. The message has the nodes' last warnings.</exception>
    public static async Task<TestKafka> StartAsync(Action<TestKafkaOptions>? configure = null, CancellationToken cancellation = default)
    {
        var options = new TestKafkaOptions();
        configure?.Invoke(options);
        options.Check();
        var kafka = new TestKafka(options);
        try
        {
            await kafka.BeginAsync(cancellation).ConfigureAwait(false);
            return kafka;
        }
        catch
        {
            await kafka.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Gets the time of the cluster's policy clock: the real time plus all time added by <see cref="Advance"/>.
    /// </summary>
    public DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>
    /// Gets the policy clock for the application under test. It runs in real time, and <see cref="Advance"/> fires its
    /// timers in order with the cluster's. They stop when the cluster is disposed.
    /// </summary>
    public TimeProvider Time => clock.Application;

    /// <summary>
    /// Advances the clock that governs retention, segment rolls, sessions, rebalances, transactions, producer ids,
    /// offsets, share locks and quotas. All due timers fire before this method returns; call <see cref="SettleAsync"/>
    /// to wait for the work that they start. The timeouts of Kafka requests are unaffected. The services, such as the
    /// HTTP APIs, queues and SQL, use this clock for everything, so their requests in progress can time out.
    /// </summary>
    /// <remarks>The clock moves in steps and waits for the nodes at each, so a message passes all the delays that fit.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">The duration is negative.</exception>
    public void Advance(TimeSpan by)
    {
        ThrowIfDisposed();
        clock.Advance(by, CatchUp);
    }

    /// <summary>
    /// Waits until no timer is due and the actors of all nodes have been idle for several consecutive checks.
    /// Expired and delayed messages have then reached their queues, and expired queues are deleted.
    /// </summary>
    /// <exception cref="TimeoutException">
    /// The nodes did not become idle. The message names the busy component.
    /// </exception>
    public Task SettleAsync(CancellationToken cancellation = default)
    {
        ThrowIfDisposed();
        return Settling.WaitAsync(() => nodes.SelectMany(static node => node.MailboxLoads), FindBusyQueueAsync, clock, cancellation);
    }

    /// <summary>
    /// Returns the security settings with which <see cref="ActorBroker.Client"/> connects as a user; null if the
    /// cluster has neither users nor TLS.
    /// </summary>
    /// <param name="user">The user name; null for no authentication.</param>
    /// <exception cref="ArgumentException">The user does not exist.</exception>
    public ClientSecurity? SecurityOf(string? user = null)
    {
        string? password = null;
        if (user is not null && !options.Users.TryGetValue(user, out password))
        {
            throw new ArgumentException(
                $"The cluster was started without user '{user}'{TestKafkaOptions.Nearest(user, options.Users.Keys)}", nameof(user));
        }

        return certificate is null && user is null ? null : new ClientSecurity
        {
            Tls = certificate is null ? null : new ClientTls { TrustStore = CertificateStore.FromPem(certificate.Pem) },
            Sasl = user is null
                ? null
                : new ClientSasl { Mechanism = TestListener.MechanismOf(options), UserName = user, Password = password },
        };
    }

    /// <summary>Returns the endpoint of an Event Grid topic on the first node.</summary>
    /// <inheritdoc cref="EventGridAddress" path="/exception"/>
    public Uri EventGridEndpointOf(string topic) => new(EventGridAddress, $"{Uri.EscapeDataString(topic)}/api/events");

    /// <summary>Returns the first node's connection string for a user, or for a key of <c>azure.keys</c>.</summary>
    /// <exception cref="ArgumentException">The cluster has neither a user nor a key with that name.</exception>
    /// <inheritdoc cref="AmqpAddress" path="/exception"/>
    public string AzureConnectionStringOf(string user) => nodes[0].AzureConnectionStringOf(user);

    /// <summary>Files in memory that nodes have open; none after <see cref="DisposeAsync"/>.</summary>
    internal int OpenFiles => memory?.OpenCount ?? 0;

    /// <summary>Stops all nodes and disconnects any remaining clients.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
        {
            return;
        }

        if (admin.IsValueCreated)
        {
            await admin.Value.DisposeAsync().ConfigureAwait(false);
        }

        await Task.WhenAll(nodes.Select(static node => node.EndAsync(closesLogs: true))).ConfigureAwait(false);
        Array.ForEach<object>([this, .. nodes], LoopbackPorts.Release);
        wires.Dispose();
        clock.Dispose();
        warnings.Dispose();
    }

    private async Task<string?> FindBusyQueueAsync() =>
        (await Task.WhenAll(nodes.Select(static node => node.FindBusyQueueAsync())).ConfigureAwait(false))
        .FirstOrDefault(static busy => busy is not null);

    private ClientSecurity? SecurityOfFirst() => SecurityOf(options.Users.Keys.FirstOrDefault());

    private string DirectoryOf(int id) => Path.Combine(options.DataDirectory is { } directory ? Path.GetFullPath(directory) : Path.GetFullPath("/memory"), $"{id}");

    private NodeEnvironment EnvironmentOf(int id, IFileSystem disk) => new()
    {
        Files = disk,
        Loggers = warnings,
        HasStatusSockets = memory is null,
        Clocks = new Clocks(TimeProvider.System, clock.Broker),
        BeforeHandlers = handlers => faults.Before(handlers, id),
        Wires = wires.Of(id),
        RemoteStore = options.RemoteStore,
    };

    private void ThrowIfDisposed()
    {
        if (Volatile.Read(ref isDisposed) != 0)
        {
            throw new ObjectDisposedException(nameof(TestKafka),
                "The cluster was stopped. Dispose clients before the cluster, or start a new cluster with TestKafka.StartAsync.");
        }
    }
}
