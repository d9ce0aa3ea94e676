namespace ClientSimulation;

/// <summary>The faults that the network injects into a host's connections.</summary>
internal enum HostFaults
{
    None,
    Delays,
    All,
}

/// <summary>The machine of one client. It creates the client with default timeouts, sizes and intervals.</summary>
internal sealed class ClientHost(SimulatedCluster cluster, string name, HostFaults faults)
{
    private const int MaxRequestsPerInstant = 2000;

    private (long AtMs, int Count) burst;
    private string? memberId;

    public string Name => name;

    public HostFaults Faults => faults;

    public Dice Dice { get; } = cluster.DiceOf($"{name}/network");

    public List<FaultyConnection> Connections { get; } = [];

    public bool IsOffline { get; set; }

    /// <summary>Gets or sets whether a connection ended before the client closed it and the broker had all its requests.</summary>
    public bool LostConnection { get; set; }

    /// <summary>Gets or sets whether fetches fail as they do without the Read permission.</summary>
    public bool DeniesReads { get; set; }

    /// <summary>Gets or sets an observer of the brokers' responses, including those that the network loses.</summary>
    public Action<IApiResponse>? OnResponse { get; set; }

    /// <summary>Gets or sets an observer of the client's requests.</summary>
    public Action<IApiRequest>? OnRequest { get; set; }

    private string Servers => cluster.Kafka.BootstrapServers;

    private ClientSecurity? Security => cluster.Issuer?.SecurityOf(name, cluster.Loop);

    public KafkaAdmin Admin() => new(new ClientOptions
    {
        BootstrapServers = Servers, ClientId = name, Connect = ConnectAsync, Random = cluster.DiceOf(name), Security = Security,
    });

    public KafkaProducer Producer(string? transactionalId = null, Acks acks = Acks.All) => new(new ProducerOptions
    {
        BootstrapServers = Servers, ClientId = name, Connect = ConnectAsync, Random = cluster.DiceOf(name), Security = Security,
        TransactionalId = transactionalId, Acks = acks,
    });

    public KafkaConsumer Consumer(GroupChoice? group = null, bool readCommitted = false, bool autoCommit = true) => new(new ConsumerOptions
    {
        BootstrapServers = Servers, ClientId = name, Connect = ConnectAsync, Random = cluster.DiceOf(name), Security = Security,
        GroupId = group?.Id, GroupProtocol = group?.Protocol ?? default, Assignors = [group?.Assignor ?? default],
        AutoOffsetReset = group is null ? AutoOffsetReset.Latest : AutoOffsetReset.Earliest,
        ReadCommitted = readCommitted, EnableAutoCommit = autoCommit,
    });

    public KafkaShareConsumer ShareConsumer(string groupId) => new(new ShareConsumerOptions
    {
        BootstrapServers = Servers, ClientId = name, Connect = ConnectAsync, Random = cluster.DiceOf(name), Security = Security,
        GroupId = groupId,
    });

    public void Disconnect()
    {
        IsOffline = true;
        Connections.ToList().ForEach(connection => connection.Reset());
    }

    /// <summary>Counts a request. Returns false if the client retries without a backoff, which would stop virtual time.</summary>
    public bool TryCount(ApiKey api)
    {
        burst = (cluster.NowMs, burst.AtMs == cluster.NowMs ? burst.Count + 1 : 1);
        if (burst.Count > MaxRequestsPerInstant)
        {
            cluster.Report.Abort("backoff", $"{name} sends {api} in a loop without a delay");
        }

        return burst.Count <= MaxRequestsPerInstant;
    }

    /// <summary>Checks that a group member identifies itself, so that its coordinator can recognize and fence it.</summary>
    public void CheckIdentity(IApiRequest request)
    {
        OnRequest?.Invoke(request);
        var id = (request as ConsumerGroupHeartbeatRequest)?.MemberId ?? (request as ShareGroupHeartbeatRequest)?.MemberId;
        if (id is not null && id != (memberId ??= id))
        {
            cluster.Report.Check(false, "identity", $"{name} changes its member id, which leaves a dead member in the group");
        }

        if (request is TxnOffsetCommitRequest { GenerationId: < 0 })
        {
            cluster.Report.Check(false, "identity", $"{name} commits offsets without a generation");
        }
    }

    private ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var connected = new TaskCompletionSource<Stream>();
        cluster.Loop.Post(() =>
        {
            var node = cluster.Kafka.Nodes.Single(node => node.Port == port);
            var connection = new FaultyConnection(cluster, this, node);
            if (!IsOffline && connection.TryOpen())
            {
                connected.SetResult(connection);
            }
            else
            {
                connected.SetException(new IOException("Connection refused"));
            }
        });
        return new ValueTask<Stream>(connected.Task);
    }
}

/// <summary>A consumer group and its rebalance protocol.</summary>
internal sealed record GroupChoice(string Id, GroupProtocol Protocol, PartitionAssignor Assignor)
{
    public static GroupChoice Pick(string id, Dice dice) => dice.Pick<GroupChoice>(
        new(id, GroupProtocol.Classic, PartitionAssignor.Range),
        new(id, GroupProtocol.Classic, PartitionAssignor.CooperativeSticky),
        new(id, GroupProtocol.Consumer, PartitionAssignor.Range));
}
