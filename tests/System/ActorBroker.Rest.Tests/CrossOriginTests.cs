using ActorBroker.Testing;

namespace ActorBroker.Rest.Tests;

[Collection(nameof(RestClusters))]
public sealed class CrossOriginTests(RestClusters clusters)
{
    private const string App = "https://app.example.com";
    private const string FromApp = $"Origin: {App}";
    private const string AsksForPost = "Access-Control-Request-Method: POST";

    [Fact]
    public async Task No_origin_is_allowed_by_default()
    {
        Assert.Equal((421, null), await CallAsync(clusters.Rest, "OPTIONS", "topics", FromApp, AsksForPost));
        Assert.Equal((421, null), await CallAsync(clusters.Rest, "GET", "topics", FromApp));
    }

    [Fact]
    public async Task A_listed_origin_calls_the_services_with_the_listed_methods()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.User("admin", "a").Topic("t")
            .Config("http.cors.allowed-origins", App).Config("http.cors.allowed-methods", "GET,POST").Http = true);
        using RestClient anonymous = RestClusters.ClientOf(kafka), admin = RestClusters.ClientOf(kafka, "admin:a");

        using var preflight = await anonymous.OpenAsync(
            "OPTIONS", "topics/t/records", null, FromApp, AsksForPost, "Access-Control-Request-Headers: authorization");
        Assert.Equal(204, (int)preflight.StatusCode);
        Assert.Equal(["authorization"], preflight.Headers.GetValues("Access-Control-Allow-Headers"));
        Assert.False(preflight.Headers.Contains("Access-Control-Allow-Credentials"));
        Assert.Equal((200, App), await CallAsync(admin, "POST", "topics/t/records", FromApp, "Sec-Fetch-Site: cross-site"));
        Assert.Equal((200, App), await CallAsync(admin, "GET", "/registry/subjects", FromApp));
        Assert.Equal((401, App), await CallAsync(anonymous, "GET", "topics", FromApp));
        Assert.Equal((421, null), await CallAsync(admin, "DELETE", "/registry/subjects/s", FromApp));
        Assert.Equal((421, null), await CallAsync(admin, "GET", "topics", $"{FromApp}.example.net"));
        Assert.Equal((421, null), await CallAsync(admin, "GET", "/api/v1/session", FromApp));
    }

    [Fact]
    public async Task The_wildcard_admits_no_request_without_a_preflight_that_has_the_browsers_password()
    {
        await using var kafka = await TestKafka.StartAsync(
            static options => options.User("admin", "a").Topic("t").Config("http.cors.allowed-origins", "*").Http = true);
        using var admin = RestClusters.ClientOf(kafka, "admin:a");

        Assert.Equal((200, "*"), await CallAsync(admin, "POST", "topics/t/records", FromApp));
        Assert.Equal((421, null), await CallAsync(admin, "POST", "topics/t/records", FromApp, "Content-Type: text/plain"));
        Assert.Equal((421, null), await CallAsync(admin, "GET", "/sql/ws/query", FromApp, "Connection: Upgrade", "Upgrade: websocket"));
        Assert.Equal(421, (await CallAsync(admin, "GET", "consumers/g/instances/c/records", FromApp)).Status);
        Assert.Equal((421, null), await CallAsync(admin, "GET", "topics", FromApp, "Cookie: session=1"));
    }

    [Theory]
    [InlineData("http.cors.allowed-origins", $"{App}/")]
    [InlineData("http.cors.allowed-origins", "app.example.com")]
    [InlineData("http.cors.allowed-methods", "GET")]
    public async Task A_setting_that_would_have_no_effect_is_rejected(string name, string value) => Assert.Contains(
        "http.cors.allowed-origins",
        (await Assert.ThrowsAnyAsync<Exception>(() => TestKafka.StartAsync(options => options.Config(name, value)))).Message);

    private static async Task<(int Status, string? Origin)> CallAsync(RestClient rest, string method, string path, params string[] headers)
    {
        using var response = await rest.OpenAsync(method, path, method == "POST" ? "1"u8.ToArray() : null, headers);
        return ((int)response.StatusCode, response.Headers.TryGetValues("Access-Control-Allow-Origin", out var all) ? all.Single() : null);
    }
}
