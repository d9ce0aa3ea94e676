using System.Net;
using System.Text;
using ActorBroker.Harness;

namespace ActorBroker.Client.Tests;

/// <summary>A server on this machine that gives out tokens, or does not.</summary>
public sealed class OAuthTokenEndpointTests : IDisposable
{
    private readonly HttpListener server = new();
    private readonly Uri url = new($"http://127.0.0.1:{FreePorts.One()}/token/");

    public OAuthTokenEndpointTests()
    {
        server.Prefixes.Add(url.ToString());
        server.Start();
    }

    public void Dispose() => server.Close();

    [Fact]
    public async Task A_token_is_asked_for_with_the_clients_credentials_and_used_while_it_lasts()
    {
        var endpoint = new OAuthTokenEndpoint(url, "reporting", "hush", "kafka");
        var asked = AnswerAsync(200, "{\"access_token\":\"abc\",\"expires_in\":3600}");

        Assert.Equal("abc", await endpoint.GetTokenAsync());
        Assert.Equal("abc", await endpoint.GetTokenAsync());

        Assert.Equal(($"Basic {Convert.ToBase64String("reporting:hush"u8)}", "grant_type=client_credentials&scope=kafka"), await asked);
    }

    [Fact]
    public async Task A_token_that_does_not_say_how_long_it_lasts_is_used_once()
    {
        var endpoint = new OAuthTokenEndpoint(url, "reporting", "hush");

        _ = AnswerAsync(200, "{\"access_token\":\"first\"}");
        Assert.Equal("first", await endpoint.GetTokenAsync());
        _ = AnswerAsync(200, "{\"access_token\":\"second\"}");
        Assert.Equal("second", await endpoint.GetTokenAsync());
    }

    [Theory]
    [InlineData("", "\"3600\"", true)]
    [InlineData("\uFEFF", "3600.5", true)]
    [InlineData("", "1e30", true)]
    [InlineData("", "null", false)]
    [InlineData("", "\"soon\"", false)]
    [InlineData("", "{}", false)]
    public async Task A_token_is_accepted_with_any_lifetime_and_cached_if_the_lifetime_is_numeric(string prefix, string lifetime, bool isCached)
    {
        var endpoint = new OAuthTokenEndpoint(url, "reporting", "hush");
        _ = AnswerAsync(200, $$"""{{prefix}}{ "access_token": "first", "expires_in": {{lifetime}} }""");
        Assert.Equal("first", await endpoint.GetTokenAsync());

        _ = AnswerAsync(200, """{ "access_token": "second" }""");
        Assert.Equal(isCached ? "first" : "second", await endpoint.GetTokenAsync());
    }

    [Theory]
    [InlineData(401, "{\"error\":\"invalid_client\"}", false)]
    [InlineData(200, "{\"token\":\"none\"}", false)]
    [InlineData(200, "no JSON", false)]
    [InlineData(503, "", true)]
    public async Task Without_a_token_the_problem_says_who_asked_whom_and_no_secret(int status, string body, bool isRetriable)
    {
        var endpoint = new OAuthTokenEndpoint(url, "reporting", "hush");
        _ = AnswerAsync(status, body);

        var problem = await Assert.ThrowsAnyAsync<KafkaException>(() => endpoint.GetTokenAsync().AsTask());

        Assert.Equal(isRetriable, problem.IsRetriable);
        Assert.Contains("reporting", problem.Message);
        Assert.Contains(url.ToString(), problem.Message);
        Assert.DoesNotContain("hush", problem.Message);
    }

    private async Task<(string? Authorization, string Body)> AnswerAsync(int status, string body)
    {
        var context = await server.GetContextAsync();
        using var reader = new StreamReader(context.Request.InputStream);
        var asked = (context.Request.Headers["Authorization"], await reader.ReadToEndAsync());
        context.Response.StatusCode = status;
        context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: false);
        return asked;
    }
}
