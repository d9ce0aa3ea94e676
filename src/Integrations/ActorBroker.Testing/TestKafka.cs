using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Node;
using ActorBroker.Storage.Files;
using ActorBroker.Testing.Timing;
using ActorBroker.Testing.Disks;
using ActorBroker.Testing.Remoting;

namespace ActorBroker.Testing;

/// <summary>
/// A Kafka cluster in this process: the nodes are those of ActorBroker, with sockets at 127.0.0.1, so that any Kafka client connects to <see cref="BootstrapServers"/>. Any number of them may run at the same time.
/// </summary>
public sealed partial class TestKafka : IAsyncDisposable
{
    /// <summary>A cluster that has not started by then will not.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);

    private readonly TestKafkaOptions options;
    private readonly TestCertificate? certificate;
    private readonly MemoryDisk? memory;
    private readonly TestNode[] nodes;
    private readonly Lazy<KafkaAdmin> admin;
    private readonly TestClock clock = new();
    private readonly ClusterWires wires = new();
    private readonly FaultTable faults;
    private int isDisposed;

    private TestKafka(TestKafkaOptions options)
    {
        this.options = options;
        faults = new FaultTable(() => nodes?.FirstOrDefault(static node => node.IsRunning)?.Image, wires, () => nodes!);
        certificate = options.Tls ? TestCertificate.Create() : null;
        memory = options.DataDirectory is null ? new MemoryDisk(options.MemoryBytes) : null;
        var common = NodeSettings.Common(options, certificate);
        int[] ports = options.Brokers == 1 ? [] : [.. Enumerable.Range(0, options.Brokers).Select(static _ => LoopbackPorts.Take())];
        nodes = [.. Enumerable.Range(0, options.Brokers).Select(index => new TestNode(
            index + 1, memory ?? (IFileSystem)RealFileSystem.Instance, port => NodeSettings.Of(common, options, index, DirectoryOf(index + 1), port, ports, wires.Id), disk => EnvironmentOf(index + 1, disk),
            port: ports.Length == 0 ? 0 : LoopbackPorts.Take()))];
        admin = new Lazy<KafkaAdmin>(() => new KafkaAdmin(new ClientOptions { BootstrapServers = BootstrapServers, Security = SecurityOfFirst(), ClientId = FaultTable.OwnClientId }));
    }

    /// <summary>What clients are given as <c>bootstrap.servers</c>.</summary>
    public string BootstrapServers => string.Join(',', nodes.Select(static node => $"127.0.0.1:{node.Port}"));

    /// <summary>In the order of their ids, which begin with 1.</summary>
    public IReadOnlyList<TestNode> Nodes => nodes;

    /// <summary>Makes things go wrong for clients.</summary>
    public FaultTable Faults => faults;

    /// <summary>The certificate that clients have to trust, as PEM; null without TLS.</summary>
    public string? CertificatePem => certificate?.Pem;

    /// <summary>An administrator who may do everything. It ends with the cluster.</summary>
    /// <exception cref="ObjectDisposedException">The cluster was stopped.</exception>
    public KafkaAdmin Admin
    {
        get
        {
            ThrowIfDisposed();
            return admin.Value;
        }
    }

    /// <summary>Starts a cluster. When this returns, each node serves clients, knows the others, and the topics are there.</summary>
    /// <exception cref="ArgumentException">No cluster can be as the options say.</exception>
    /// <exception cref="Configuration.OptionsException">A setting is unknown or has a wrong value; the message says what may be meant.</exception>
    /// <exception cref="Storage.LogDirectoryException">Another cluster that runs has the data directory.</exception>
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

    /// <summary>The nodes' time for policies, which begins as the real one and is ahead of it by all that was advanced.</summary>
    public DateTimeOffset Now => clock.GetUtcNow();

    /// <summary>
    /// Moves the nodes' time for policies on: retention, the roll of segments, sessions, rebalances, transactions, producer ids, offsets, share locks and quotas. All timers that are due then have run when
    /// this returns; what they set off goes on, until <see cref="SettleAsync"/>. Whoever waits for an answer does not notice.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">Time goes on only.</exception>
    public void Advance(TimeSpan by)
    {
        ThrowIfDisposed();
        clock.Advance(by);
    }

    /// <summary>Done when no timer is due and the actors of all nodes have had nothing to do for several looks.</summary>
    /// <exception cref="TimeoutException">They always had something to do; the message says which part.</exception>
    public Task SettleAsync(CancellationToken cancellation = default)
    {
        ThrowIfDisposed();
        return Settling.WaitAsync(() => nodes.SelectMany(static node => node.MailboxLoads), clock, cancellation);
    }

    /// <summary>How a client of <see cref="ActorBroker.Client"/> logs in as a user, and whom it trusts; null where there are neither users nor TLS.</summary>
    /// <param name="user">Null for nobody.</param>
    /// <exception cref="ArgumentException">There is no such user.</exception>
    public ClientSecurity? SecurityOf(string? user = null)
    {
        string? password = null;
        if (user is not null && !options.Users.TryGetValue(user, out password))
        {
            throw new ArgumentException($"the cluster began without a user '{user}'{TestKafkaOptions.Nearest(user, options.Users.Keys)}", nameof(user));
        }

        return certificate is null && user is null ? null : new ClientSecurity
        {
            Tls = certificate is null ? null : new ClientTls { TrustStore = CertificateStore.FromPem(certificate.Pem) },
            Sasl = user is null ? null : new ClientSasl { Mechanism = "PLAIN", UserName = user, Password = password },
        };
    }

    /// <summary>Files in memory that nodes have open; none after <see cref="DisposeAsync"/>.</summary>
    internal int OpenFiles => memory?.OpenCount ?? 0;

    /// <summary>Ends all nodes. Clients that are still there find nobody any more.</summary>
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
        wires.Dispose();
        clock.Dispose();
    }

    private async Task StartNodesAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(nodes.Select(node => node.StartAsync(cancellation))).ConfigureAwait(false);
        foreach (var node in nodes)
        {
            await node.Parts!.Broker.Cluster.WhenAsync(image => image.Brokers.Values.Count(static broker => broker.IsActive) == nodes.Length, StartLimit, TimeProvider.System).ConfigureAwait(false);
        }
    }

    private async Task BeginAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(StartLimit);
        await StartNodesAsync(limit.Token).ConfigureAwait(false);
        if (options.Acls.Count > 0)
        {
            foreach (var made in await Admin.Acls.CreateAsync(options.Acls, limit.Token).ConfigureAwait(false))
            {
                made.ThrowIfFailed();
            }
        }

        if (options.Topics.Count > 0)
        {
            foreach (var made in await Admin.CreateTopicsAsync(options.Topics, cancellation: limit.Token).ConfigureAwait(false))
            {
                made.ThrowIfFailed();
            }
        }
    }

    private ClientSecurity? SecurityOfFirst() => SecurityOf(options.Users.Keys.FirstOrDefault());

    private string DirectoryOf(int id) => Path.Combine(options.DataDirectory is { } directory ? Path.GetFullPath(directory) : Path.GetFullPath("/memory"), $"{id}");

    private NodeEnvironment EnvironmentOf(int id, IFileSystem disk) => new()
    {
        Files = disk,
        Loggers = options.Loggers,
        HasStatusSockets = memory is null,
        Clocks = new Clocks(TimeProvider.System, clock),
        BeforeHandlers = handlers => faults.Before(handlers, id),
        Wires = wires.Of(id),
    };

    private void ThrowIfDisposed()
    {
        if (Volatile.Read(ref isDisposed) != 0)
        {
            throw new ObjectDisposedException(nameof(TestKafka), "this cluster was stopped: end clients before it, or start another one with TestKafka.StartAsync");
        }
    }
}
