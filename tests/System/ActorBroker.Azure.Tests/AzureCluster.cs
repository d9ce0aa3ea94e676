using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorBroker.Amqp.Tests;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Topology;
using ActorBroker.Testing;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests;

/// <summary>
/// In-process nodes that serve Azure's SDKs, with the keys <c>admin</c> and <c>alice</c>. Nodes are numbered from 0
/// here.
/// </summary>
public sealed class AzureCluster : IAsyncDisposable
{
    public const string Admin = "admin";
    public const string Alice = "alice";

    private AzureCluster(AmqpCluster amqp) => Amqp = amqp;

    /// <summary>Gets the same nodes for RabbitMQ's client, and for changing ACLs.</summary>
    public AmqpCluster Amqp { get; }

    public TestKafka Kafka => Amqp.Kafka;

    /// <summary>Gets a callback that trusts only the cluster's certificate.</summary>
    public RemoteCertificateValidationCallback TrustsCertificate => (_, certificate, _, _) =>
    {
        using var trusted = X509Certificate2.CreateFromPem(Kafka.CertificatePem);
        return certificate?.GetCertHashString() == trusted.GetCertHashString();
    };

    /// <param name="configure">Adds users, ACLs, TLS or settings.</param>
    public static async Task<AzureCluster> StartAsync(int nodes = 1, Action<TestKafkaOptions>? configure = null)
    {
        var cluster = new AzureCluster(await AmqpCluster.StartAsync(nodes, options =>
        {
            options.Config($"azure.keys.{Admin}", KeyOf(Admin)).Config($"azure.keys.{Alice}", KeyOf(Alice));
            options.EventGrid = true;
            configure?.Invoke(options);

            // An overloaded machine can take longer than the default to put a token.
            var catalog = options.Catalog;
            options.Catalog = node => Array.ConvertAll(catalog(node), static entry =>
                entry.Protocol is { } protocol ? entry with { Protocol = protocol with { LoginTimeoutMs = 600_000 } } : entry);
        }));

        // A connection starts its node's queue service.
        var isSecured = cluster.Kafka.CertificatePem is not null;
        await Task.WhenAll(Enumerable.Range(0, nodes).Select(async node =>
        {
            await using var connection = await (isSecured
                ? cluster.Amqp.ConnectAsync(node, Admin, AzureClusters.Password)
                : cluster.Amqp.ConnectAsync(node));
        }));
        return cluster;
    }

    public static string KeyOf(string name) => $"{name}+key//of/the/tests==";

    /// <summary>Returns a name that no other test uses.</summary>
    public static string UniqueName(string prefix = "q") => AmqpCluster.UniqueName(prefix);

    /// <summary>Returns a token for a path, which is empty for the whole namespace.</summary>
    public static string CreateToken(string path, TimeSpan lifetime, string name = Admin, string? key = null)
    {
        var (resource, expiry) = (Uri.EscapeDataString($"sb://127.0.0.1/{path}"), (DateTimeOffset.UtcNow + lifetime).ToUnixTimeSeconds());
        var signature = HMACSHA256.HashData(Encoding.UTF8.GetBytes(key ?? KeyOf(name)), Encoding.UTF8.GetBytes($"{resource}\n{expiry}"));
        return $"SharedAccessSignature sr={resource}&sig={Uri.EscapeDataString(Convert.ToBase64String(signature))}&se={expiry}&skn={name}";
    }

    public int PortOf(int node = 0) => Kafka.Nodes[node].AmqpAddress.Port;

    /// <summary>Returns a connection string. With TLS, a client also needs <see cref="CustomEndpoint"/>.</summary>
    public string ConnectionString(int node = 0, string keyName = Admin, string? key = null) =>
        $"Endpoint=sb://127.0.0.1:{PortOf(node)};SharedAccessKeyName={keyName};SharedAccessKey={key ?? KeyOf(keyName)}"
        + (Kafka.CertificatePem is null ? ";UseDevelopmentEmulator=true" : "");

    /// <summary>Returns the address that makes a client with TLS use the node's port instead of 5671; null without TLS.</summary>
    public Uri? CustomEndpoint(int node = 0) => Kafka.CertificatePem is null ? null : new($"sb://127.0.0.1:{PortOf(node)}");

    /// <summary>Returns a client that does not retry, so that a test sees every error.</summary>
    public ServiceBusClient CreateClient(
        int node = 0, string keyName = Admin, string? key = null, Action<ServiceBusClientOptions>? configure = null)
    {
        var options = new ServiceBusClientOptions { RetryOptions = { MaxRetries = 0, TryTimeout = Eventually.Deadline } };
        if (CustomEndpoint(node) is { } endpoint)
        {
            (options.CustomEndpointAddress, options.CertificateValidationCallback) = (endpoint, TrustsCertificate);
        }

        configure?.Invoke(options);
        return new(ConnectionString(node, keyName, key), options);
    }

    public ValueTask DisposeAsync() => Amqp.DisposeAsync();

    /// <summary>Returns the entities as the node itself sees them, without ACLs.</summary>
    internal EntityDirectory EntitiesOf(int node = 0) => new(Amqp.QueuesOf(node), Amqp.QueuesOf(node).Context.Self);

    /// <summary>Creates a queue or a topic with a unique name, and returns that name.</summary>
    internal async Task<string> CreateAsync(Func<BusEntity, BusEntity>? change = null, BusKind kind = BusKind.Queue)
    {
        var entity = new BusEntity(kind, UniqueName()) { LockDurationMs = 300_000 };
        await EntitiesOf().CreateAsync(change?.Invoke(entity) ?? entity);
        return entity.Path;
    }
}

/// <summary>The clusters that tests share. A test that stops a node starts its own.</summary>
public sealed class AzureClusters : IAsyncLifetime
{
    /// <summary>The SASL password of both users of <see cref="Secured"/>.</summary>
    public const string Password = AmqpClusters.Password;

    /// <summary>Gets one node without authentication. The tests of the collection run one at a time, and may advance its clock.</summary>
    public AzureCluster Single { get; private set; } = null!;

    /// <summary>Gets three nodes without authentication.</summary>
    public AzureCluster Three { get; private set; } = null!;

    /// <summary>
    /// Gets one node with TLS, SASL and ACLs. The user and key admin is a super user, and alice starts without
    /// permissions.
    /// </summary>
    public AzureCluster Secured { get; private set; } = null!;

    /// <summary>Returns the cluster with one node or three, for a theory.</summary>
    public AzureCluster Of(int nodes) => nodes == 1 ? Single : Three;

    public async Task InitializeAsync()
    {
        var started = await Task.WhenAll(
            AzureCluster.StartAsync(1, static options => options.Http = true),
            AzureCluster.StartAsync(3),
            AzureCluster.StartAsync(1, static options =>
            {
                options.Tls = true;

                // The first ACL turns the authorizer on.
                options.User(AzureCluster.Admin, Password).User(AzureCluster.Alice, Password).Config("http.max-failed-logins", "1000")
                    .Acl(new(new(Client.AclResourceType.Topic, "unused"), "User:alice", Client.AclOperation.Describe));
            }));
        (Single, Three, Secured) = (started[0], started[1], started[2]);
    }

    public Task DisposeAsync() =>
        Task.WhenAll(Single.DisposeAsync().AsTask(), Three.DisposeAsync().AsTask(), Secured.DisposeAsync().AsTask());
}

[CollectionDefinition(nameof(AzureClusters))]
public sealed class SharedAzureClusters : ICollectionFixture<AzureClusters>;
