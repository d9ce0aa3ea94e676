using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Client;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Services;
using ActorBroker.Testing;
using MQTTnet;
using MQTTnet.Formatter;

namespace ActorBroker.Mqtt.Tests;

/// <summary>In-process nodes that serve MQTT. Nodes are numbered from 0 here.</summary>
public sealed class MqttCluster : IAsyncDisposable
{
    private readonly ConcurrentDictionary<int, BrokerOptions> options = [];

    private MqttCluster()
    {
    }

    public TestKafka Kafka { get; private set; } = null!;

    /// <param name="configure">Adds users, ACLs, TLS or settings.</param>
    public static async Task<MqttCluster> StartAsync(int nodes = 1, Action<TestKafkaOptions>? configure = null)
    {
        var cluster = new MqttCluster();
        cluster.Kafka = await TestKafka.StartAsync(options =>
        {
            (options.Brokers, options.Mqtt) = (nodes, true);
            options.Config("mqtt.request-timeout", "2m");
            configure?.Invoke(options);
            var catalog = options.Catalog;
            options.Catalog = node => catalog(cluster.options[node.Node.Id.Value - 1] = node);
        });
        return cluster;
    }

    /// <summary>Returns a client id or a topic level that no other test uses.</summary>
    public static string UniqueName(string prefix = "t") => $"{prefix}{Guid.NewGuid():N}";

    /// <summary>Returns MQTTnet's options for a node, with a unique client id. They trust the cluster's certificate.</summary>
    public MqttClientOptionsBuilder CreateOptions(int node = 0, int version = 5, bool usesWebSocket = false)
    {
        var builder = new MqttClientOptionsBuilder().WithClientId(UniqueName("c")).WithTimeout(Eventually.Deadline).WithNoKeepAlive()
            .WithProtocolVersion(version == 5 ? MqttProtocolVersion.V500 : MqttProtocolVersion.V311);
        var address = usesWebSocket ? Kafka.Nodes[node].MqttWebSocketAddress : Kafka.Nodes[node].MqttAddress;
        builder = usesWebSocket
            ? builder.WithWebSocketServer(socket => socket.WithUri($"{address}"))
            : builder.WithTcpServer(address.Host, address.Port);
        return Kafka.CertificatePem is null
            ? builder
            : builder.WithTlsOptions(tls => tls.UseTls().WithCertificateValidationHandler(given => IsTrusted(given.Certificate)));
    }

    public bool IsTrusted(X509Certificate? certificate)
    {
        using var trusted = X509Certificate2.CreateFromPem(Kafka.CertificatePem);
        return certificate?.GetCertHashString() == trusted.GetCertHashString();
    }

    /// <summary>Creates ACLs that allow a user operations on a Kafka topic, and waits until all nodes have them.</summary>
    public async Task AllowAsync(string user, string topic, params AclOperation[] operations)
    {
        var created = await Kafka.Admin.Acls.CreateAsync(
            [.. operations.Select(operation => new AclBinding(new(AclResourceType.Topic, topic), $"User:{user}", operation))]);
        created.ToList().ForEach(static result => result.ThrowIfFailed());
        await SyncAsync();
    }

    /// <summary>Waits until all running nodes have the metadata changes so far, which they apply in order.</summary>
    public async Task SyncAsync()
    {
        var marker = UniqueName("sync");
        (await Kafka.Admin.CreateTopicsAsync([new NewTopic(marker, 1, 1)]))[0].ThrowIfFailed();
        await Eventually.Holds(() => Kafka.Nodes.All(node => !node.IsRunning || node.Image?.FindTopic(marker) is not null));
    }

    /// <summary>Returns the sum over the nodes of the metric actorbroker.mqtt.NAME. Gauges are sampled once a second.</summary>
    /// <param name="reason">Selects one reason of the metric "dropped".</param>
    public long Metric(string name, string? reason = null)
    {
        var sum = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == $"actorbroker.mqtt.{name}" && instrument.Meter.Scope is NodeMeters { Owner: BrokerOptions owner }
                && options.Values.Any(node => node.Mqtt.Listener == owner.Mqtt.Listener && node.Mqtt.TlsListener == owner.Mqtt.TlsListener))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (_, value, tags, _) => sum += reason is null || reason.Equals(tags[0].Value) ? value : 0);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }

    /// <summary>Waits until the nodes have counted exactly this number of messages as dropped for a reason.</summary>
    public Task ExpectDroppedAsync(string reason, long count) =>
        Eventually.Holds(() => Metric("dropped", reason) == count, details: () => $"{reason}: {Metric("dropped", reason)}, not {count}");

    public ValueTask DisposeAsync() => Kafka.DisposeAsync();
}

/// <summary>The clusters that tests share. A test that stops a node, advances the clock or counts drops starts its own.</summary>
public sealed class MqttClusters : IAsyncLifetime
{
    /// <summary>The password of both users of <see cref="Secured"/>.</summary>
    public const string Password = "secret";

    /// <summary>Gets one node without security.</summary>
    public MqttCluster Single { get; private set; } = null!;

    /// <summary>Gets three nodes without security.</summary>
    public MqttCluster Three { get; private set; } = null!;

    /// <summary>Gets one node with TLS and ACLs, the super user admin, and the user alice, who has no permissions on "mqtt".</summary>
    public MqttCluster Secured { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var started = await Task.WhenAll(
            MqttCluster.StartAsync(1, static options => options.Http = true),
            MqttCluster.StartAsync(3, static options => options.Http = true),
            MqttCluster.StartAsync(1, static options =>
            {
                (options.Http, options.Tls) = (true, true);

                // The first ACL turns the authorizer on.
                options.User("admin", Password).User("alice", Password).Config("http.max-failed-logins", "1000")
                    .Acl(new(new(AclResourceType.Topic, "unused"), "User:alice", AclOperation.Describe));
            }));
        (Single, Three, Secured) = (started[0], started[1], started[2]);
    }

    public Task DisposeAsync() =>
        Task.WhenAll(Single.DisposeAsync().AsTask(), Three.DisposeAsync().AsTask(), Secured.DisposeAsync().AsTask());
}

[CollectionDefinition(nameof(MqttClusters))]
public sealed class SharedMqttClusters : ICollectionFixture<MqttClusters>;
