using System.Diagnostics;
using ActorBroker.Harness.Servers;
using ActorBroker.Model.Options;
using ActorBroker.ObjectStorage;
using static ActorBroker.Tiering.Tests.Stores.S3CompatibilityTests;

namespace ActorBroker.Tiering.Tests.Stores;

/// <summary>Every test names the STS endpoint and a source of credentials, so the SDK never looks for an instance's metadata.</summary>
public sealed class S3RoleTests : IDisposable
{
    private const string Role = "arn:aws:iam::123456789012:role/records";

    private readonly TestCertificates files = new();

    public void Dispose() => files.Dispose();

    [Fact]
    public async Task Keys_assume_a_role_at_an_STS_with_a_private_CA()
    {
        using var server = new ScriptedS3(files.Issue("CN=store"));
        using var store = Open(WithRole(server) with { RoleExternalId = new("tenant-7"), TrustStore = files.RootFile });

        await store.PutAsync("a", ObjectContent.Of([1]), default);

        var sts = Assert.Single(server.Calls, static call => call.IsSts);
        Assert.Equal(
            ("AssumeRole", Role, "tenant-7", "key"), (sts.Form["Action"], sts.Form["RoleArn"], sts.Form["ExternalId"], sts.AccessKey));
        Assert.Equal([("role-1", "session-1"), ("role-1", "session-1")], server.Calls.Skip(1).Select(IdentityOf));
    }

    [Fact]
    public async Task A_web_identity_is_renewed_with_the_rotated_token()
    {
        using var server = new ScriptedS3 { SessionLifetime = TimeSpan.FromMinutes(4) };
        var options = WithRole(server) with { AccessKey = null, SecretKey = null, WebIdentityTokenFile = files.Write("token", "first\n") };
        using var store = Open(options);
        await store.PutAsync("a", ObjectContent.Of([1]), default);
        File.Move(files.Write("rotated", "second"), options.WebIdentityTokenFile!, overwrite: true);

        await Eventually.Holds(async () =>
        {
            await store.DeleteAsync("a", default);
            return server.Calls.Any(static call => call.IsSts && call.Form["WebIdentityToken"] == "second")
                && server.Calls.Last(static call => !call.IsSts).AccessKey != "role-1";
        });

        var first = server.Calls.First();
        Assert.Equal(("AssumeRoleWithWebIdentity", "first", null), (first.Form["Action"], first.Form["WebIdentityToken"], first.AccessKey));
    }

    [Fact]
    public async Task A_denied_role_is_named_and_is_requested_again()
    {
        using var server = new ScriptedS3 { Script = static _ => S3Reply.Error(403, "AccessDenied") };
        using var store = Open(WithRole(server));
        Assert.Contains($"Failed to assume the role {Role}", await FailureOfAsync(store));
        server.Script = static _ => null;

        await store.PutAsync("a", ObjectContent.Of([1]), default);

        Assert.Equal([1], server.Objects["a"]);
    }

    /// <summary>The SDK loads its STS assembly by name, so only the program shows that it is shipped.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_program_uses_the_web_identity_in_its_environment()
    {
        using var server = new ScriptedS3();
        var (token, empty) = (files.Write("token", "projected"), files.Write("empty", ""));
        string[] arguments =
        [
            Path.Join(AppContext.BaseDirectory, "actorbroker.dll"), "start", "--data-dir", Path.Join(Path.GetDirectoryName(token), "data"),
            "--listener", $"PLAINTEXT://127.0.0.1:{FreePorts.One()}", "--set", "console.enabled=false",
            "--set", "tiering.store=s3://records", "--set", $"tiering.s3.endpoint={server.Url}",
        ];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment.Keys.Where(static name => name.StartsWith("AWS_", StringComparison.Ordinal)).ToList()
            .ForEach(name => start.Environment.Remove(name));
        (start.Environment["AWS_ROLE_ARN"], start.Environment["AWS_WEB_IDENTITY_TOKEN_FILE"]) = (Role, token);
        (start.Environment["AWS_ENDPOINT_URL_STS"], start.Environment["AWS_REGION"]) = (server.Url, "us-east-1");
        (start.Environment["AWS_CONFIG_FILE"], start.Environment["AWS_SHARED_CREDENTIALS_FILE"]) = (empty, empty);
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        using var node = Process.Start(start)!;
        var output = Task.WhenAll(node.StandardOutput.ReadToEndAsync(), node.StandardError.ReadToEndAsync());

        await Record.ExceptionAsync(() => Eventually.Holds(() => node.HasExited || server.Calls.Any(static call => !call.IsSts)));
        node.Kill();
        await node.WaitForExitAsync();

        Assert.True(server.Calls.Count > 1, string.Concat(await output));
        Assert.Equal("projected", server.Calls.First().Form["WebIdentityToken"]);
        Assert.Equal(("role-1", "session-1"), IdentityOf(server.Calls.First(static call => !call.IsSts)));
    }

    private static (string?, string?) IdentityOf(S3Call call) => (call.AccessKey, call.SessionToken);

    private static S3Options WithRole(ScriptedS3 server) => OptionsOf(server) with { RoleArn = Role, StsEndpoint = server.Url };
}
