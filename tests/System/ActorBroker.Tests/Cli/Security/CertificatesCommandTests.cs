using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ActorBroker.Tests.Deploy;

namespace ActorBroker.Tests.Cli.Security;

public sealed class CertificatesCommandTests : IDisposable
{
    private const string ForServers = "1.3.6.1.5.5.7.3.1";
    private const string ForClients = "1.3.6.1.5.5.7.3.2";

    private readonly DirectoryInfo directory = Scratch.Create("certificates-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Certificates_of_nodes_and_clients_are_good_for_what_they_are_for()
    {
        var run = await Create("--ca-name", "Ours", "--nodes", "a,10.0.0.7", "--hosts", "broker.example", "--clients", "alice", "--password", "secret");

        Assert.Equal((ExitCode.Ok, ""), (run.ExitCode, run.Error));
        Assert.Contains(PathOf("a.pem"), run.Out);
        using var node = X509Certificate2.CreateFromPemFile(PathOf("a.pem"));
        using var other = X509CertificateLoader.LoadPkcs12FromFile(PathOf("10.0.0.7.p12"), "secret");
        using var client = X509Certificate2.CreateFromPemFile(PathOf("alice.pem"));
        Assert.True(node.MatchesHostname("a") && node.MatchesHostname("broker.example") && other.MatchesHostname("10.0.0.7"));
        Assert.All([node, other, client], static certificate => Assert.True(certificate.HasPrivateKey));
        Assert.Equal([true, true, false], new[] { node, other, client }.Select(certificate => IsTrusted(certificate, ForServers)));
        Assert.Equal([true, true, true], new[] { node, other, client }.Select(certificate => IsTrusted(certificate, ForClients)));
    }

    [Fact]
    public async Task Json_lists_the_written_files()
    {
        var files = JsonNode.Parse((await Create("--nodes", "a", "--json")).Out)!.AsArray();

        Assert.Equal(Directory.GetFiles(directory.FullName).Order(), files.Select(static file => (string)file!["path"]!).Order());
    }

    [Fact]
    public async Task Private_keys_can_be_read_by_their_owner_alone()
    {
        await Create("--nodes", "a");

        foreach (var file in new[] { "ca.key", "a.pem", "a.p12" })
        {
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(PathOf(file)) == (UnixFileMode.UserRead | UnixFileMode.UserWrite), file);
        }
    }

    [Fact]
    public async Task An_authority_that_is_there_issues_further_certificates_and_nothing_is_replaced_unasked()
    {
        await Create("--nodes", "a");
        var (authority, first) = (await File.ReadAllTextAsync(PathOf("ca.pem")), await File.ReadAllTextAsync(PathOf("a.pem")));

        Assert.Equal(ExitCode.Ok, (await Create("--nodes", "b")).ExitCode);
        var refused = await Create("--nodes", "c,a");
        var anew = await Create("--ca-name", "Another");

        Assert.Equal(ExitCode.Failed, refused.ExitCode);
        Assert.Contains("already contains a.pem, a.p12; nothing was written", refused.Error);
        Assert.Contains("already contains ca.pem, ca.key; nothing was written", anew.Error);
        Assert.False(File.Exists(PathOf("c.pem")));
        Assert.Equal((authority, first), (await File.ReadAllTextAsync(PathOf("ca.pem")), await File.ReadAllTextAsync(PathOf("a.pem"))));
        using var second = X509Certificate2.CreateFromPemFile(PathOf("b.pem"));
        Assert.True(IsTrusted(second, ForServers));
        Assert.Equal(ExitCode.Ok, (await Create("--nodes", "a", "--overwrite")).ExitCode);
        Assert.NotEqual(first, await File.ReadAllTextAsync(PathOf("a.pem")));
    }

    [Theory]
    [InlineData("is not a valid file name", "--nodes", "../a")]
    [InlineData("is not a valid file name", "--clients", "ca")]
    [InlineData("\"a\" is listed twice", "--nodes", "a", "--clients", "a")]
    [InlineData("--days", "--nodes", "a", "--days", "0")]
    public async Task What_cannot_be_is_explained_and_nothing_written(string problem, params string[] arguments)
    {
        var run = await Create(arguments);

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains(problem, run.Error);
        Assert.Empty(directory.EnumerateFileSystemInfos());
    }

    [Fact]
    public async Task The_script_does_the_same()
    {
        var run = await ScriptRun.Of("certificates", ScriptRun.Program, "--out", directory.FullName, "--nodes", "a");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.True(File.Exists(PathOf("a.p12")));
    }

    private bool IsTrusted(X509Certificate2 certificate, string purpose)
    {
        using var root = X509CertificateLoader.LoadCertificateFromFile(PathOf("ca.pem"));
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.Add(root);
        chain.ChainPolicy.ApplicationPolicy.Add(new(purpose));
        return chain.Build(certificate);
    }

    private Task<CommandRun> Create(params string[] arguments) => CommandRun.Of(["certificates", "create", "--out", directory.FullName, .. arguments]);

    private string PathOf(string file) => Path.Combine(directory.FullName, file);
}
