using System.Text.RegularExpressions;
using ActorBroker.Http;
using ActorBroker.Model.Options;
using ActorBroker.Services;

namespace ActorBroker.Console.Tests.Services;

/// <summary>Calls each route of each service in the catalog, anonymously and as a principal without permissions.</summary>
[Collection(nameof(SecuredCluster))]
public sealed partial class EveryRouteTests(SecuredCluster cluster)
{
    private const string Leaderless = "health/checks/quorum-queues-without-elected-leaders";

    private static readonly Dictionary<string, ServiceRoute> Declared = ServiceCatalog.Of(new BrokerOptions())
        .Where(static service => service.Prefix is not null)
        .SelectMany(static service => ((IHttpService)service.Create(static () => null)).Routes
            .Select(route => KeyValuePair.Create($"{route.Method} {service.Prefix}{route.Pattern}", route)))
        .ToDictionary();

    /// <summary>Routes that every user may call. Like Kafka's lists, they omit what the user may not describe.</summary>
    private static readonly string[] Filtered =
    [
        "GET /api/v1/events", "GET /api/v1/groups", "GET /api/v1/overview", "GET /api/v1/tokens", "GET /api/v1/topics",
        "GET /api/v1/transactions", "POST /api/v1/filter/check", "GET /api/v1/schemas", "GET /api/v1/mirrors",
        "GET /sql", "GET /sql/info", "GET /sql/healthcheck", "GET /sql/v1/metadata", "GET /sql/v1/metadata/id", "GET /sql/status",
        "GET /sql/completions", "GET /api/v1/flow", "GET /api/v1/security", "GET /sql/definitions",
        .. Management(
            "overview", "whoami", "cluster-name", "feature-flags", "queues", "exchanges", "bindings", "connections", "channels",
            "consumers", "service-bus",
            "connections/username/{user}", "health/checks/alarms", "health/checks/local-alarms", "health/checks/virtual-hosts",
            "health/checks/is-in-service", "healthchecks/node", "health/checks/metadata-store/initialized",
            "health/checks/metadata-store/initialized/with-data", "health/checks/below-node-connection-limit",
            "health/checks/reached-target-cluster-size", $"{Leaderless}/all-vhosts", $"{Leaderless}/all-vhosts/pattern/{{pattern}}"),
    ];

    /// <summary>Health checks that every user may call. They fail, because the cluster has no AMQP listener.</summary>
    private static readonly string[] FailingChecks =
        Management(
            "health/checks/ready-to-serve-clients", "health/checks/port-listener/{port}", "health/checks/protocol-listener/{protocol}");

    /// <summary>Every user may call this check too. It fails, because each of the cluster's two voters is needed for a majority.</summary>
    private const string QuorumCheck = "GET /rabbitmq/api/health/checks/node-is-quorum-critical";

    /// <summary>Routes that first look up a name, or need a WebSocket. The services' own tests check their permissions.</summary>
    private static readonly string[] RejectedEarlier =
    [
        "GET /sql/status/{type}/{name}/{action}", "GET /sql/is_valid_property/{name}", "POST /sql/close-query", "GET /sql/ws/query",
        "POST /rabbitmq/api/definitions/{vhost}",
        .. Management(
            "aliveness-test/{vhost}", "queues/{vhost}", "exchanges/{vhost}", "bindings/{vhost}", "consumers/{vhost}",
            "vhosts/{vhost}/connections",
            "vhosts/{vhost}/channels", "healthchecks/node/{name}", "health/checks/certificate-expiration/{within}/{unit}",
            $"{Leaderless}/vhost/{{vhost}}", $"{Leaderless}/vhost/{{vhost}}/pattern/{{pattern}}"),
    ];

    /// <summary>Valid input for the console, which validates a request before the cluster authorizes it.</summary>
    private static readonly Dictionary<string, string> Fields = new()
    {
        ["beforeOffsets"] = """{"0":0}""", ["count"] = "3", ["entity"] = """{"user":"eve"}""", ["filter"] = "\"offset > 0\"",
        ["moves"] = """[{"topic":"classified","partition":0,"to":[1]}]""", ["name"] = "\"new\"", ["operation"] = "\"ALL\"",
        ["password"] = "\"secret\"", ["principal"] = "\"User:eve\"", ["resourceName"] = "\"*\"", ["resourceType"] = "\"TOPIC\"",
        ["topic"] = "\"classified\"",
    };

    private static readonly Dictionary<string, (string Query, string? Body)> Inputs = new()
    {
        ["GET /api/v1/configs"] = ("?type=topic&name=classified", null),
        ["PATCH /api/v1/configs"] = ("?type=topic&name=classified", """{"set":{"retention.ms":"1"}}"""),
        ["POST /api/v1/configs/preview"] = ("?type=topic&name=classified", """{"set":{"retention.ms":"1"}}"""),
        ["POST /api/v1/acls/grant"] = ("", """{"principal":"User:eve","produceTo":["classified"]}"""),
        ["GET /api/v1/history"] = ("?subject=topic/classified", null),
        ["PUT /api/v1/quotas"] = ("", """{"entity":{"user":"eve"},"set":{"producer_byte_rate":1}}"""),
        ["POST /api/v1/groups/{group}/reset"] = ("", """{"to":{"earliest":true}}"""),
        ["POST /api/v1/reassignments/plan"] = ("", """{"topics":["classified"]}"""),
        ["POST /api/v1/topics/{topic}/copy"] = ("", """{"to":"audit","selection":{}}"""),
        ["POST /rabbitmq/api/definitions"] = ("", """{"queues":[{"vhost":"/","name":"new"}]}"""),
        ["POST /rabbitmq/api/azure-config"] = ("", """{"UserConfig":{"Namespaces":[{"Queues":[{"Name":"new"}]}]}}"""),
        ["POST /rabbitmq/api/service-bus"] = ("", """[{"queue":"new"}]"""),
        ["POST /rabbitmq/api/event-grid"] = ("", """[{"topic":"new"}]"""),
        ["POST /sql/definitions/check"] =
            ("", """{"requests":[{"ksql":"CREATE STREAM s (a INT) WITH (KAFKA_TOPIC='classified', FORMAT='JSON', PARTITIONS=1);"}]}"""),
        ["POST /sql/ksql"] = ("", """{"ksql":"ASSERT TOPIC classified;"}"""),
        ["POST /sql/query"] = ("", """{"ksql":"PRINT classified;"}"""),
        ["POST /sql/query-stream"] = ("", """{"sql":"SELECT * FROM classified;"}"""),
        ["POST /sql/inserts-stream"] = ("", """{"target":"classified"}"""),
    };

    public static TheoryData<string> Routes => new(Declared.Where(static route => !route.Value.IsOpen).Select(static route => route.Key));

    [Fact]
    public void Only_the_login_routes_are_open() => Assert.Equal(
        ["GET /api/v1/session", "POST /api/v1/session", "DELETE /api/v1/session", "GET /api/v1/sso/login", "GET /api/v1/sso/callback"],
        Declared.Where(static route => route.Value.IsOpen).Select(static route => route.Key));

    [Theory]
    [MemberData(nameof(Routes))]
    [Trait("Category", "Slow")]
    public async Task A_route_needs_a_login_and_a_permission(string route)
    {
        Assert.StartsWith("401 ", await CallAsync(route, login: null));

        var response = await CallAsync(route, "eve:e");

        Assert.True(
            Filtered.Contains(route) ? response.StartsWith("200 ") && !response.Contains(SecuredCluster.Topic)
                : RejectedEarlier.Contains(route) ? response[..3] is "400" or "404"
                : FailingChecks.Contains(route) ? response.StartsWith("503 ") && response.Contains("No active listener")
                : route == QuorumCheck ? response.StartsWith("503 ") && response.Contains("would lose its majority")
                : response.StartsWith("403 "),
            response);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Every_service_documents_its_routes()
    {
        using var client = new ScriptClient(cluster.Address);
        var documents = await Task.WhenAll(
            ServiceCatalog.Of(new BrokerOptions()).Where(static service => service.Prefix is not null)
                .Select(service => client.GetStringAsync($"{service.Prefix}/openapi.json")));

        Assert.All(Declared.Keys, route => Assert.Contains(documents, document => document.Contains($"\"{route.Split(' ')[1]}\"")));
    }

    private static string[] Management(params string[] paths) => Array.ConvertAll(paths, static path => $"GET /rabbitmq/api/{path}");

    private async Task<string> CallAsync(string name, string? login)
    {
        var route = Declared[name];
        var fields = from property in route.Body?.Invoke().Properties ?? []
                     where Fields.ContainsKey(property.Name)
                     select $"\"{property.Name}\":{Fields[property.Name]}";
        var (query, body) = Inputs.GetValueOrDefault(name, ("", $"{{{string.Join(',', fields)}}}"));
        var path = RouteValue().Replace(name.Split(' ')[1], static value => value.Value == "{topic}" ? SecuredCluster.Topic : "0");
        using var client = new ScriptClient(cluster.Address, login);
        return await client.CallAsync(route.Method, path + query, body);
    }

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex RouteValue();
}
