using System.Net.Http.Json;
using System.Net.Security;
using System.Text;
using ActorBroker.Guarantees.Controls;
using ActorBroker.Guarantees.Ports;
using ActorBroker.Model.Options;

namespace ActorBroker.Guarantees.Tests;

/// <summary>Rules that concern one protocol, or a node with both plain and encrypted ports.</summary>
[Trait("Category", "Slow")]
public sealed class PortRuleTests
{
    [Fact]
    public async Task A_grant_on_connectors_covers_only_their_names_and_no_wildcard_implies_it()
    {
        using var files = new TestCertificates();
        await using var node = new SecuredNode();
        await node.StartAsync([Find("Connect, plain")], ("connect.allowed-paths", Path.GetDirectoryName(files.RootFile)!));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = node.Kafka.Nodes[0].HttpAddress };
        await node.Admin.Acls.DeleteAsync([new AclFilter { ResourceName = "connector:team1" }]);
        Assert.StartsWith("201", await CallAsync("PUT", "connectors/blue-1/config", Settings("blue-1"), "admin"));
        Assert.Matches("^403.*connector:", await CallAsync("PUT", "connectors/red-1/config", Settings("red-1")));

        await node.Admin.CreateTopicsAsync([new NewTopic("red-1", 1, 1)]);
        await GrantAsync(new(AclResourceType.Topic, "connector:red-", AclPatternType.Prefixed));
        Assert.StartsWith("201", await CallAsync("POST", "connectors", new { name = "red-1", config = Settings("red-1") }));
        await Eventually.Holds(async () => await node.Kafka.RecordsAsync("red-1") is [_, ..]);
        Assert.Equal("""200 ["red-1"]""", await CallAsync("GET", "connectors"));
        Assert.StartsWith("403", await CallAsync("POST", "connectors", new { name = "blue-2", config = Settings("blue-2") }));
        Assert.StartsWith("403", await CallAsync("PUT", "connector-plugins/FileStreamSource/config/validate", Settings("blue-1")));
        Assert.StartsWith("403", await CallAsync("GET", "connectors/blue-1/status"));
        Assert.StartsWith("403", await CallAsync("DELETE", "connectors/blue-1"));
        Assert.StartsWith("403", await CallAsync("PUT", "admin/loggers/root", new { level = "DEBUG" }));

        await GrantAsync(AclResource.Cluster);
        Assert.StartsWith("204", await CallAsync("DELETE", "connectors/blue-1"));

        Task GrantAsync(AclResource resource) => node.Admin.Acls.CreateAsync([new(resource, "User:team1", AclOperation.AlterConfigs)]);

        Dictionary<string, string> Settings(string name) =>
            new() { ["name"] = name, ["connector.class"] = "FileStreamSource", ["topic"] = name, ["file"] = files.RootFile };

        async Task<string> CallAsync(string method, string path, object? body = null, string user = "team1")
        {
            using var request = new HttpRequestMessage(new(method), $"/connect/{path}");
            request.Content = body is null ? null : JsonContent.Create(body);
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{Tenant.Password}")));
            using var response = await http.SendAsync(request);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
    }

    [Theory]
    [InlineData("allow subscribe #", "Write team1/a")]
    [InlineData("allow publish #", "Read team1/#")]
    public async Task A_denial_by_MQTTs_permissions_is_audited(string rule, string denied)
    {
        await using var node = new SecuredNode();
        await node.StartAsync([Find("MQTT, plain")], ("mqtt.permissions", rule));
        var client = await node.Tenants[0].OpenAsync();

        await Record.ExceptionAsync(() => client.UseAsync());

        var entry = await AccessControls.FindEntryAsync(node.Tenants[0], client, "refusal");
        Assert.Equal($"{denied}: mqtt.permissions does not allow it", $"{entry["operation"]} {entry["resource"]}: {entry["reason"]}");
    }

    [Fact]
    public async Task The_name_of_a_plain_client_listener_changes_the_TLS_of_other_ports()
    {
        const string Prefix = "listener.name.sasl_plaintext.ssl.";
        using var authority = new TestCertificates();
        await using var node = new SecuredNode();
        await node.StartAsync([Find("Kafka, plain")]);
        var tls = new TlsOptions { KeyStore = new() { Location = node.KeyStore } };
        await RestartAsync(node, options => options with { Console = options.Console with { Tls = tls } });
        var tenant = new Tenant(node, Find("REST, TLS"), 1);
        node.Tenants.Add(tenant);
        await tenant.EnterAsync();

        await Attempt.FailsAsync(node.SetAsync(ConfigResource.Broker(1), (Prefix + "client.auth", "required")), "truststore");
        await node.SetAsync(
            ConfigResource.Broker(1), (Prefix + "truststore.location", authority.RootFile), (Prefix + "client.auth", "required"));

        await Assert.ThrowsAsync<HttpRequestException>(() => tenant.EnterAsync());
        tenant.Certificate = SslStreamCertificateContext.Create(authority.Issue("CN=device", isClient: true), null, offline: true);
        await tenant.EnterAsync();
        await node.Tenants[0].EnterAsync();
    }

    [Fact]
    public async Task A_plain_port_does_not_bypass_a_later_demand_for_certificates()
    {
        const string Prefix = "listener.name.sasl_ssl.ssl.";
        using var authority = new TestCertificates();
        await using var node = new SecuredNode();
        await node.StartAsync([Find("Kafka, TLS")]);
        await RestartAsync(node, options => options with { Console = options.Console with { Tls = null } });
        var tenant = new Tenant(node, Find("REST, plain"), 1);
        node.Tenants.Add(tenant);
        await tenant.EnterAsync();

        await node.SetAsync(
            ConfigResource.Broker(1), (Prefix + "truststore.location", authority.RootFile), (Prefix + "client.auth", "required"));

        Assert.Contains("client certificate", (await Assert.ThrowsAsync<HttpRequestException>(() => tenant.EnterAsync())).Message);
    }

    private static Port Find(string name) => Port.All.Single(port => port.Name == name);

    private static async Task RestartAsync(SecuredNode node, Func<BrokerOptions, BrokerOptions> change)
    {
        await node.Kafka.Nodes[0].EndAsync(closesLogs: true);
        node.Kafka.Nodes[0].Reconfigure = change;
        await node.Kafka.Nodes[0].StartAsync();
        node.ConnectAdmin();
    }
}
