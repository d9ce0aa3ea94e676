using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Console.Tests.Services;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Sso;

/// <summary>A cluster with single sign-on. Analysts may read all topics, but interns may not see salaries.</summary>
internal sealed class SsoCluster(FakeProvider provider, TestKafka kafka) : IAsyncDisposable
{
    public FakeProvider Provider => provider;

    public TestKafka Kafka => kafka;

    public static async Task<SsoCluster> StartAsync(Action<TestKafkaOptions, FakeProvider>? configure = null, bool isBasic = false)
    {
        var provider = new FakeProvider { AcceptsOnlyBasic = isBasic };
        var kafka = await SampleService.StartClusterAsync(options =>
        {
            options.User("admin", "a").Topic("orders", 3, 1).Topic("salaries")
                .Acl(new(new(AclResourceType.Topic, "*"), "Group:analysts", AclOperation.Read))
                .Acl(new(new(AclResourceType.Topic, "salaries"), "Group:interns", AclOperation.All, "*", AclPermission.Deny))
                .Config("listeners", "SASL_PLAINTEXT://127.0.0.1:0").Config("authorizer.type", "standard")
                .Config("super.users", "Group:operators").Config("console.session-idle", "1d").Config("console.session-max", "2d")
                .Config("console.oidc.issuer", provider.Issuer).Config("console.oidc.ca-file", provider.Certificates.RootFile)
                .Config("console.oidc.client-id", FakeProvider.ClientId).Config("console.oidc.client-secret", FakeProvider.ClientSecret)
                .Config("console.oidc.user-claim", "email");
            configure?.Invoke(options, provider);
        });
        provider.Now = () => kafka.Now;
        return new(provider, kafka);
    }

    /// <summary>Returns the claims of ann@example.com.</summary>
    public static string Ann(params string[] groups) =>
        new JsonObject { ["email"] = "ann@example.com", ["groups"] = new JsonArray([.. groups.Select(static one => (JsonNode)one)]) }
            .ToJsonString();

    public SsoBrowser Open(bool followsRedirects = true) => new(kafka.Nodes[0].HttpAddress, provider, followsRedirects);

    public async Task<SsoBrowser> LogInAsync(FakeProvider.Behavior behavior, string query = "")
    {
        provider.Next = behavior;
        var browser = Open();
        using var landing = await browser.GetAsync($"/api/v1/sso/login{query}");
        browser.Landing = landing.RequestMessage!.RequestUri!;
        browser.Session = (await browser.GetFromJsonAsync<JsonNode>("/api/v1/session"))!;
        browser.DefaultRequestHeaders.Add("X-CSRF-Token", (string)browser.Session["csrf"]!);
        return browser;
    }

    /// <summary>Advances the clock until the console tries to refresh a session's tokens.</summary>
    public Task RefreshAsync(FakeProvider.Behavior behavior)
    {
        provider.Next = behavior;
        var before = provider.Refreshes;
        return Eventually.Holds(() =>
        {
            kafka.Advance(TimeSpan.FromSeconds(provider.Refreshes == before ? 20 : 0));
            return provider.Refreshes > before;
        });
    }

    public async ValueTask DisposeAsync()
    {
        await kafka.DisposeAsync();
        await provider.DisposeAsync();
    }
}

/// <summary>An HTTP client with cookies, which follows redirects between the console and the provider.</summary>
internal sealed class SsoBrowser : HttpClient
{
    public SsoBrowser(Uri console, FakeProvider provider, bool followsRedirects)
        : base(new Redirects(followsRedirects)
        {
            InnerHandler = new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                SslOptions = { CertificateChainPolicy = provider.Certificates.ClientOptions().CertificateChainPolicy },
            },
        }) => (BaseAddress, Timeout) = (console, Eventually.Deadline);

    public Uri Landing { get; set; } = null!;

    /// <summary>Gets or sets the session as it was after the login.</summary>
    public JsonNode Session { get; set; } = null!;

    /// <summary>Returns the status code, a space and the body.</summary>
    public async Task<string> CallAsync(string method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    /// <summary>The built-in handler does not follow a redirect from HTTPS to HTTP.</summary>
    private sealed class Redirects(bool isEnabled) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            if (!isEnabled || (int)response.StatusCode != 302)
            {
                return response;
            }

            using (response)
            {
                var target = new Uri(request.RequestUri!, response.Headers.Location!);
                Assert.True(target.IsLoopback, $"Redirected to {target}");
                return await SendAsync(new(HttpMethod.Get, target), cancellationToken);
            }
        }
    }
}
