namespace ActorBroker.Configuration.Tests;

public sealed class OidcOptionsTests
{
    private static readonly string[] Valid =
    [
        "listeners=SASL_PLAINTEXT://127.0.0.1:9092", "authorizer.type=standard", "console.oidc.issuer=https://login.example.com/staff",
        "console.oidc.client-id=console", "console.oidc.client-secret=hunter2",
    ];

    [Fact]
    public void The_client_secret_is_hidden()
    {
        var sources = new SettingSources { Sets = Valid };
        var loaded = OptionsLoader.Load(sources);

        var report = System.Text.Json.JsonSerializer.Serialize(SettingsComparison.Compare(loaded, sources));

        Assert.Equal("hunter2", loaded.Options.Console.Oidc.ClientSecret!.Value);
        Assert.Contains("console.oidc.client-secret", report);
        Assert.DoesNotContain("hunter2", report + loaded.Options.Console.Oidc);
    }

    [Theory]
    [InlineData("other console.oidc settings are set", "console.oidc.issuer=")]
    [InlineData("expected an https URL", "console.oidc.issuer=http://login.example.com")]
    [InlineData("not its discovery document", "console.oidc.issuer=https://login.example.com/.well-known/openid-configuration")]
    [InlineData("requires the client id", "console.oidc.client-id=")]
    [InlineData("without a path", "console.oidc.public-url=https://example.com/kafka")]
    [InlineData("includes openid", "console.oidc.scopes=email")]
    [InlineData("does not exist", "console.oidc.ca-file=missing.pem")]
    [InlineData("Set authorizer.type = standard", "authorizer.type=off")]
    [InlineData("the console uses PLAINTEXT", "listeners=PLAINTEXT://127.0.0.1:9092")]
    [InlineData("Set cluster.cookie", "node.id=1", "cluster.voters=1@127.0.0.1:9093")]
    public void Settings_that_cannot_work_stop_the_start(string problem, params string[] settings) => Assert.Contains(
        problem, Assert.Throws<OptionsException>(() => OptionsLoader.Load(new SettingSources { Sets = [.. Valid, .. settings] })).Message);
}
