using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Console.Tests.Sso;

/// <summary>An OpenID provider over HTTPS that a test can make misbehave. The browser suite uses a real provider.</summary>
internal sealed class FakeProvider : IAsyncDisposable
{
    public const string ClientId = "console";
    public const string ClientSecret = "s3cret +&/=:";

    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(5);

    private readonly RSA key = RSA.Create(2048);
    private readonly WebApplication server;
    private (string? Nonce, string? Challenge) pending;
    private int refreshes;

    public FakeProvider()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        var certificate = Certificates.Issue("CN=provider");
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate)));
        server = builder.Build();
        server.Run(RespondAsync);
        server.StartAsync().GetAwaiter().GetResult();
    }

    public TestCertificates Certificates { get; } = new();

    public string Issuer => server.Urls.Single();

    public Func<DateTimeOffset> Now { get; set; } = static () => DateTimeOffset.UtcNow;

    public bool AcceptsOnlyBasic { get; init; }

    public Behavior Next { get; set; } = new();

    public int Refreshes => Volatile.Read(ref refreshes);

    public string Keys => $$"""{"keys":[{"kty":"RSA","kid":"k","e":"AQAB","n":"{{Encode(key.ExportParameters(false).Modulus!)}}"}]}""";

    /// <summary>Returns a signed token. The claims replace the standard ones.</summary>
    public string Sign(string claims)
    {
        var payload = new JsonObject
        {
            ["iss"] = Issuer, ["aud"] = ClientId, ["sub"] = "42", ["nonce"] = pending.Nonce,
            ["iat"] = Now().ToUnixTimeSeconds(), ["exp"] = (Now() + Lifetime).ToUnixTimeSeconds(),
        };
        foreach (var (name, value) in JsonNode.Parse(claims)!.AsObject())
        {
            payload[name] = value?.DeepClone();
        }

        var text = $"{Encode("""{"alg":"RS256","kid":"k"}"""u8)}.{Encode(Encoding.UTF8.GetBytes(payload.ToJsonString()))}";
        return $"{text}.{Encode(key.SignData(Encoding.UTF8.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        key.Dispose();
        Certificates.Dispose();
    }

    private static string Encode(ReadOnlySpan<byte> bytes) => Base64Url.EncodeToString(bytes);

    private async Task RespondAsync(HttpContext http)
    {
        var (query, next) = (http.Request.Query, Next);
        if (http.Request.Path == "/authorize")
        {
            pending = (query["nonce"], query["code_challenge"]);
            http.Response.Redirect($"{query["redirect_uri"]}?{next.Response}&session_state=x&state={query["state"]}");
            return;
        }

        (http.Response.StatusCode, var json) = http.Request.Path.Value switch
        {
            "/.well-known/openid-configuration" => (next.DiscoveryStatus, $$"""
                {"issuer":"{{Issuer}}","authorization_endpoint":"{{Issuer}}/authorize","token_endpoint":"{{Issuer}}/token",
                "jwks_uri":"{{Issuer}}/keys","userinfo_endpoint":"{{Issuer}}/me","end_session_endpoint":"{{Issuer}}/logout",
                "token_endpoint_auth_methods_supported":["client_secret_{{(AcceptsOnlyBasic ? "basic" : "post")}}"]}
                """),
            "/keys" => (200, Keys),
            "/me" when http.Request.Headers.Authorization == "Bearer opaque" => (200, next.UserInfo),
            "/token" => IssueTokens(http.Request, await http.Request.ReadFormAsync(), next),
            _ => (404, "{}"),
        };
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(json);
    }

    private (int Status, string Json) IssueTokens(HttpRequest request, IFormCollection form, Behavior next)
    {
        var basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{ClientId}:{Uri.EscapeDataString(ClientSecret)}"));
        var isRefresh = form["grant_type"] == "refresh_token";
        Interlocked.Add(ref refreshes, isRefresh ? 1 : 0);
        var isClient = AcceptsOnlyBasic ? request.Headers.Authorization == $"Basic {basic}" : form["client_secret"] == ClientSecret;
        var isProven = isRefresh || Encode(SHA256.HashData(Encoding.UTF8.GetBytes($"{form["code_verifier"]}"))) == pending.Challenge;
        return !isClient ? (401, """{"error":"invalid_client"}""")
            : !isProven || next.TokenStatus != 200 ? (isProven ? next.TokenStatus : 400, """{"error":"invalid_grant"}""")
            : (200, new JsonObject
            {
                ["access_token"] = "opaque", ["token_type"] = "Bearer", ["expires_in"] = (int)Lifetime.TotalSeconds,
                [next.Claims is null ? "unused" : "id_token"] = Sign(next.Claims ?? "{}"),
                [next.IsRefreshable ? "refresh_token" : "other"] = "again",
            }.ToJsonString());
    }

    /// <param name="Claims">The ID token's claims; null for no ID token.</param>
    internal sealed record Behavior(string? Claims = "{}", string UserInfo = """{"sub":"42"}""")
    {
        public string Response { get; init; } = "code=c";

        public int DiscoveryStatus { get; init; } = 200;

        public int TokenStatus { get; init; } = 200;

        public bool IsRefreshable { get; init; } = true;
    }
}
