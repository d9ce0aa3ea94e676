using System.Net;
using System.Net.Security;
using System.Text.Json.Nodes;
using ActorBroker.Guarantees.Ports;
using ActorBroker.Model.Services;

namespace ActorBroker.Guarantees.Controls;

/// <summary>A node with users, ACLs, keys and an audit log, whose ports are all plain or all encrypted.</summary>
internal sealed class SecuredNode : IAsyncDisposable
{
    public static readonly IPAddress Balancer = IPAddress.Parse("127.0.2.1");

    private readonly TestCertificates files = new();
    private readonly Dictionary<string, int> ports = [];
    private readonly Dictionary<string, string> keys = [];
    private string auditFile = "";
    private TestKafka? kafka;

    /// <summary>Gets a super user's client that needs no port, so that no control locks it out.</summary>
    public KafkaAdmin Admin { get; private set; } = null!;

    public List<Tenant> Tenants { get; } = [];

    public TestKafka Kafka => kafka!;

    public string KeyStore => field ??= files.WriteKeyStore("node.pem", files.Issue("CN=node"));

    public NodeLog Log { get; } = new();

    public IEnumerable<JsonNode> AuditEntries => File.ReadAllText(auditFile).Split('\n')[..^1].Select(line => JsonNode.Parse(line)!);

    /// <summary>Starts the node with a tenant for each port.</summary>
    public async Task StartAsync(IReadOnlyList<Port> served, params (string Name, string Value)[] settings)
    {
        var isTls = served[0].IsTls;
        Tenants.AddRange(served.Select((port, index) => new Tenant(this, port, index + 1)));
        Tenants.ForEach(tenant => SetKey(tenant.Name, tenant.Key));
        auditFile = files.Write("audit.log", "");
        string[] own = ["rest.listener", "registry.listener", "connect.listener", "sql.listener", "azure.administration-listener"];
        kafka = await TestKafka.StartAsync(options =>
        {
            options.Http = options.Amqp = options.Mqtt = options.Stomp = options.EventGrid = true;
            options.Tls = isTls;
            options.Loggers = Log;
            options.User("admin", Tenant.Password).Acl(new(AclResource.Cluster, "User:admin", AclOperation.All))
                .Config("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512,OAUTHBEARER")
                .Config("actorbroker.sasl.oauthbearer.allow-unsecured-tokens", "true")
                .Config("actorbroker.sasl.oauthbearer.clock-skew", "0s")
                .Config("tls.keystore.location", KeyStore)
                .Config("azure.keys-file", SetKey("unused", Tenant.KeyOf("unused"))).Config("azure.keys.admin", Tenant.KeyOf("admin"))
                .Config("audit.file", auditFile)
                .Config("network.proxy-protocol-sources", $"{Balancer}/32")
                .Config("mqtt.rules", string.Join(',', Tenants.Select(tenant => $"{tenant.Name}/#={tenant.Name}")));
            foreach (var setting in own)
            {
                ports[setting] = LoopbackPorts.Take();
                options.Config(setting, $"127.0.0.1:{ports[setting]}");
            }

            Array.ForEach(settings, setting => options.Config(setting.Name, setting.Value));
        });
        ConnectAdmin();
        await EachAsync(tenant => tenant.CreateAsync());
    }

    public void ConnectAdmin()
    {
        Admin?.Dispose();
        var gateway = Kafka.Nodes[0].Gateway;
        var connector = new GatewayConnector(gateway, new("User:admin", IPAddress.Loopback));
        Admin = new(new() { BootstrapServers = gateway.BootstrapServers, Connect = connector.ConnectAsync });
    }

    /// <summary>Runs a step concurrently for the tenants that have not failed.</summary>
    public Task EachAsync(Func<Tenant, Task> step) => Task.WhenAll(Tenants.Where(tenant => tenant.Failure is null).Select(async tenant =>
    {
        try
        {
            await Task.Run(() => step(tenant));
        }
        catch (Exception error)
        {
            tenant.Failure = $"{error}";
        }
    }));

    /// <summary>Replaces a shared access key, and returns the path of the keys file.</summary>
    public string SetKey(string name, string value, string rights = "Manage")
    {
        lock (keys)
        {
            keys[name] = $"{{ primary = {value}, rights = [{rights}] }}";
            var written = files.Write("keys.new", string.Join('\n', keys.Select(key => $"{key.Key} {key.Value}")));
            var path = Path.ChangeExtension(written, "conf");
            File.Move(written, path, overwrite: true);
            return path;
        }
    }

    public async Task SetAsync(ConfigResource resource, params (string Name, string Value)[] settings)
    {
        var changes = settings.Select(setting => new ConfigChange(setting.Name, ConfigOperation.Set, setting.Value)).ToList();
        (await Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [resource] = changes }))[0]
            .ThrowIfFailed();
    }

    public Route RouteTo(Port port, IPAddress from, SslStreamCertificateContext? certificate)
    {
        var number = port.Setting switch
        {
            "listeners" => Kafka.Nodes[0].Port,
            "console.listener" => Kafka.Nodes[0].HttpAddress.Port,
            "amqp.listener" or "amqp.tls-listener" => Kafka.AmqpAddress.Port,
            "amqp.management-listener" => Kafka.AmqpManagementAddress.Port,
            "mqtt.listener" or "mqtt.tls-listener" => Kafka.MqttAddress.Port,
            "mqtt.websocket-listener" or "mqtt.websocket-tls-listener" => Kafka.MqttWebSocketAddress.Port,
            "stomp.listener" or "stomp.tls-listener" => Kafka.StompAddress.Port,
            "stomp.websocket-listener" or "stomp.websocket-tls-listener" => Kafka.StompWebSocketAddress.Port,
            "event-grid.listener" or "event-grid.tls-listener" => Kafka.EventGridAddress.Port,
            var other => ports[other],
        };
        var tls = port.IsTls ? files.ClientOptions() : null;
        tls?.CertificateChainPolicy!.CustomTrustStore.ImportFromPem(Kafka.CertificatePem);
        tls?.ClientCertificateContext = certificate;
        return new(number, from, "", tls, port.Transport.HasFlag(Transport.WebSocket) ? port.Kind.SubProtocol : null);
    }

    public async ValueTask DisposeAsync()
    {
        Tenants.ForEach(tenant => tenant.Disconnect());
        Admin?.Dispose();
        await (kafka?.DisposeAsync() ?? default);
        files.Dispose();
    }
}
