using System.Net;
using ActorBroker.Services.Runtime.Access;

namespace ActorBroker.Console.Tests.Hosting;

/// <summary>A node with users and ACLs; the console only shows.</summary>
public sealed class NodeWithLogins() : ServedNodes(1)
{
    protected override string Protocol => "SASL_PLAINTEXT";

    protected override string[] Settings =>
    [
        "first-users=admin:first", "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512", "authorizer.type=standard", "super.users=User:admin",
    ];
}

/// <summary>Who logs in has the rights that the cluster gives, and no others.</summary>
public sealed class LoginTests(NodeWithLogins node) : IClassFixture<NodeWithLogins>
{
    [Fact]
    public async Task Nobody_sees_anything_before_logging_in()
    {
        using var browser = node.Open();

        Assert.True((await browser.GetAsync("/session")).GetProperty("loginRequired").GetBoolean());
        Assert.Equal(HttpStatusCode.Unauthorized, (await browser.SendAsync("GET", "/overview")).Status);
    }

    [Fact]
    public async Task A_user_has_the_rights_that_the_cluster_gives()
    {
        using var admin = node.Open();
        Assert.Equal(HttpStatusCode.OK, (await LogInAsync(admin, "admin", "first")).Status);
        Assert.Equal(HttpStatusCode.OK, (await admin.SendAsync("PUT", "/users/bob", new { password = "builder" })).Status);

        using var bob = node.Open();
        await Eventually.Holds(async () => (await LogInAsync(bob, "bob", "builder")).Status == HttpStatusCode.OK, "bob logs in");
        Assert.Equal("User:bob", (await bob.GetAsync("/session")).GetProperty("principal").GetString());
        Assert.Equal(HttpStatusCode.Forbidden, (await bob.SendAsync("GET", "/users")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await bob.SendAsync("GET", "/nodes")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await bob.SendAsync("GET", "/history?subject=topic/secret")).Status);

        Assert.Equal(HttpStatusCode.OK, (await admin.SendAsync("POST", "/acls", Rule("User:bob"))).Status);
        await Eventually.Holds(async () => (await bob.SendAsync("GET", "/history?subject=topic/secret")).Status == HttpStatusCode.OK, "the new rule counts");
        var why = await admin.GetAsync("/acls/why?principal=User:bob&operation=DESCRIBE&resourceType=TOPIC&resourceName=secret");
        Assert.True(why.GetProperty("allowed").GetBoolean());
        Assert.Equal("User:bob", why.GetProperty("rule").GetProperty("principal").GetString());
        Assert.Equal(HttpStatusCode.OK, (await admin.SendAsync("DELETE", "/acls", Rule("User:bob"))).Status);
        Assert.Empty((await admin.GetAsync("/acls")).EnumerateArray());
    }

    [Theory]
    [InlineData("my%20app", "my app")]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("100%25?", "100%?")]
    public async Task A_name_in_a_path_is_decoded_once(string name, string decodedTwice)
    {
        using var admin = node.Open();
        await LogInAsync(admin, "admin", "first");
        async Task<bool> Exists(string user) => (await admin.GetAsync("/users")).EnumerateArray()
            .Any(row => row.GetProperty("name").GetString() == user);
        foreach (var user in new[] { name, decodedTwice })
        {
            await admin.SendAsync("PUT", $"/users/{Uri.EscapeDataString(user)}", new { password = "secret" });
            await Eventually.Holds(() => Exists(user));
        }

        await admin.SendAsync("DELETE", $"/users/{Uri.EscapeDataString(name)}");

        await Eventually.Holds(async () => !await Exists(name));
        Assert.True(await Exists(decodedTwice));
    }

    [Fact]
    public async Task A_session_ends_with_its_logout()
    {
        using var browser = node.Open();
        Assert.Equal(HttpStatusCode.OK, (await LogInAsync(browser, "admin", "first")).Status);

        Assert.Equal(HttpStatusCode.OK, (await browser.SendAsync("DELETE", "/session")).Status);

        Assert.Equal(HttpStatusCode.Unauthorized, (await browser.SendAsync("GET", "/users")).Status);
    }

    private static Task<(HttpStatusCode Status, System.Text.Json.JsonElement Body)> LogInAsync(Browser browser, string user, string password) => browser.SendAsync("POST", "/session", new { user, password });

    private static object Rule(string principal) => new { resourceType = "TOPIC", resourceName = "secret", patternType = "LITERAL", principal, host = "*", operation = "DESCRIBE", permission = "ALLOW" };
}

/// <summary>Another node, whose console only shows.</summary>
public sealed class ReadOnlyNode() : ServedNodes(1)
{
    protected override string Protocol => "SASL_PLAINTEXT";

    protected override string[] Settings => ["first-users=admin:first", "sasl.enabled.mechanisms=SCRAM-SHA-512", "console.read-only=true"];
}

/// <summary>What the console refuses by itself.</summary>
public sealed class ReadOnlyTests(ReadOnlyNode node) : IClassFixture<ReadOnlyNode>
{
    [Fact]
    public async Task A_console_that_only_shows_changes_nothing()
    {
        using var browser = node.Open();
        Assert.Equal(HttpStatusCode.OK, (await browser.SendAsync("POST", "/session", new { user = "admin", password = "first" })).Status);

        var (status, problem) = await browser.SendAsync("PUT", "/users/bob", new { password = "builder" });

        Assert.Equal(HttpStatusCode.Forbidden, status);
        Assert.Equal("READ_ONLY", problem.GetProperty("error").GetString());
    }
}

public sealed class LoginLimitTests
{
    private readonly LoginLimit limit = new(TimeProvider.System);

    [Fact]
    public void Who_tries_passwords_has_to_wait()
    {
        for (var i = 0; i < 10; i++)
        {
            limit.Enter("10.0.0.1", "eve");
        }

        Assert.Equal(429, Assert.Throws<ServiceException>(() => limit.Enter("10.0.0.1", "eve")).Status);
        limit.Enter("10.0.0.2", "eve");
        limit.Enter("10.0.0.1", "bob");
    }

    [Fact]
    public void Who_knows_the_password_does_not()
    {
        for (var i = 0; i < 100; i++)
        {
            limit.Enter("10.0.0.1", "eve");
            limit.Succeeded("10.0.0.1", "eve");
        }
    }
}
