using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using Microsoft.Extensions.Logging;
using ClientOptions = ActorBroker.Client.ClientOptions;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring;

/// <summary>The parts of a serving broker that mirroring uses.</summary>
internal sealed class MirroringContext
{
    public required BrokerOptions BrokerOptions { get; init; }

    public required ClusterState Cluster { get; init; }

    public required LocalPartitions Partitions { get; init; }

    public required INodeGateway Gateway { get; init; }

    /// <summary>Gets the call to the controller. It returns a null reply with an error if no controller responded.</summary>
    public required Func<ControllerCommand, Task<(ControllerReply? Reply, ErrorCode Error, string? Message)>> Controller { get; init; }

    /// <summary>Gets the services next to this node; null if its process hosts none.</summary>
    public HostedServices? Services { get; init; }

    public required ILogger Log { get; init; }

    /// <summary>Gets the clock for timeouts and backoffs.</summary>
    public required TimeProvider Time { get; init; }

    public NodeId Self => BrokerOptions.Node.Id;

    public MirroringOptions Options => BrokerOptions.Mirroring;

    public KeyRing Keys => BrokerOptions.Encryption.Keys.In(Cluster.Image);

    /// <summary>Gets the Unix time, for times that other nodes read.</summary>
    public long WallClockMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Sends a command to the controller, and returns its reply once this node has applied the change.</summary>
    /// <exception cref="KafkaException">No controller responded. The command may still take effect.</exception>
    public async Task<ControllerReply> AskControllerAsync(ControllerCommand command, CancellationToken cancellation)
    {
        var (reply, error, message) = await Controller(Encrypt(command)).WaitAsync(cancellation).ConfigureAwait(false);
        return reply ?? throw new KafkaException(error, message);
    }

    /// <summary>Returns the options of an in-process client of this cluster.</summary>
    public ClientOptions LocalClientOptions(CallerIdentity caller) => new()
    {
        BootstrapServers = Gateway.BootstrapServers,
        Connect = new GatewayConnector(Gateway, caller).ConnectAsync,
        ClientId = "actorbroker-mirroring",
        RequestTimeoutMs = Options.RequestTimeoutMs,
        ApiTimeoutMs = Options.RequestTimeoutMs,
        PushMetrics = false,
    };

    /// <summary>Returns the delay after a number of consecutive failures, starting at 1.</summary>
    public TimeSpan Backoff(int failures) => new Backoff(Options.RetryBackoffMs, Options.RetryBackoffMaxMs).Delay(failures);

    /// <summary>Waits until the image is no longer <paramref name="seen"/>, or until the timeout expires.</summary>
    public Task WhenImageChangesAsync(ClusterImage seen, TimeSpan timeout, CancellationToken cancellation) =>
        Cluster.WhenAsync(image => !ReferenceEquals(image, seen), timeout, Time).WaitAsync(cancellation);

    private ControllerCommand Encrypt(ControllerCommand command)
    {
        try
        {
            return command switch
            {
                CreateClusterLink create => create with { Link = create.Link.MapSecrets(Keys.Renew) },
                AlterClusterLink alter => alter with { Link = alter.Link.MapSecrets(Keys.Renew) },
                _ => command,
            };
        }
        catch (EncryptionException error)
        {
            throw new KafkaException(ErrorCode.InvalidConfig, error.Message);
        }
    }
}
