using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;
using ActorBroker.Services;
using YamlDotNet.Core;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace ActorBroker.Tests.Deploy;

/// <summary>The Compose files and their entry point, without containers.</summary>
public sealed partial class ComposeTests : IDisposable
{
    private const string CookieVariable = "ACTORBROKER__CLUSTER__COOKIE";

    private readonly DirectoryInfo secrets = Scratch.Create("compose-");

    private string CookieFile => Path.Combine(secrets.FullName, "cookie");

    [Theory]
    [InlineData("docker-compose.yml")]
    [InlineData("deploy/compose/single-node.yml")]
    [InlineData("deploy/compose/postgres-to-s3.yml")]
    [InlineData("deploy/compose/secure.yml")]
    [InlineData("deploy/compose/separate-controllers.yml")]
    [InlineData("deploy/compose/three-racks.yml")]
    public void The_console_is_published_on_loopback_and_the_cookie_is_generated(string file)
    {
        var nodes = NodesOf(file);

        var console = ConsoleListener.AddressOf(OptionsOf(nodes.Single(static node => node.Ports.Contains("127.0.0.1:18080:18080"))));
        Assert.Equal(new HostPort("0.0.0.0", 18080), console);
        Assert.All(nodes.SelectMany(static node => node.Ports), static port => Assert.Matches(@"^127\.0\.0\.1:", port));
        Assert.All(nodes.Where(static node => OptionsOf(node).Cluster.IsClustered), static node =>
        {
            Assert.Empty(node.Environment[CookieVariable]);
            Assert.Equal(2, OptionsOf(node).FirstMinInSyncReplicas);
            Assert.Equal("with-cookie", node.Entrypoint[0]);
            Assert.Contains($"secrets:{Path.GetDirectoryName(node.Entrypoint[1])}", node.Volumes);
        });
    }

    [Theory]
    [InlineData("docker-compose.yml")]
    [InlineData("deploy/compose/secure.yml")]
    [InlineData("deploy/compose/separate-controllers.yml")]
    [InlineData("deploy/compose/three-racks.yml")]
    public void Every_node_of_a_cluster_mounts_a_tuning_file_that_is_empty_by_default(string file)
    {
        Assert.Contains("source: ${TUNING_FILE:-", File.ReadAllText(Path.Combine(Checkout.Root, file)), StringComparison.Ordinal);
        Assert.All(NodesOf(file), static node =>
        {
            var mount = Assert.Single(node.Volumes.OfType<Dictionary<object, object>>());
            Assert.Equal("/dev/null", mount["source"]);
            Assert.Equal("/etc/actorbroker/conf.d/tuning.conf", mount["target"]);
            Assert.Equal("true", mount["read_only"]);
        });
    }

    [Fact]
    public void A_console_without_a_login_stays_on_loopback_by_default()
    {
        var options = OptionsLoader.Load(new SettingSources { Sets = ["console.listener=0.0.0.0:18080"] }).Options;

        Assert.Equal(new HostPort("127.0.0.1", 18080), ConsoleListener.AddressOf(options));
    }

    [Fact]
    public async Task Nodes_share_one_random_cookie_that_survives_restarts()
    {
        var first = Assert.Single((await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => StartAsync()))).Distinct());

        Assert.Matches("^[0-9a-f]{64}$", first.Out);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, Assert.Single(secrets.GetFiles()).UnixFileMode);
        Assert.Equal(first, await StartAsync());
        File.Delete(CookieFile);
        Assert.NotEqual(first, await StartAsync());
    }

    [Fact]
    public async Task An_explicit_cookie_takes_precedence()
    {
        await StartAsync();

        Assert.Equal("my $ecret\n", (await StartAsync("my $ecret")).Out);
    }

    [Fact]
    public async Task An_empty_cookie_file_stops_the_start()
    {
        await File.WriteAllTextAsync(CookieFile, "");

        var run = await StartAsync();

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains($"{CookieFile} is empty", run.Error, StringComparison.Ordinal);
    }

    public void Dispose() => secrets.Delete(recursive: true);

    private async Task<ScriptRun> StartAsync(string cookie = "")
    {
        var script = Path.Combine(Checkout.Root, "deploy", "compose", "with-cookie");
        using var process = Process.Start(new ProcessStartInfo(script, [CookieFile, "printenv", CookieVariable])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { [CookieVariable] = cookie },
        })!;
        await process.WaitForExitAsync();
        return new ScriptRun(process.ExitCode, await process.StandardOutput.ReadToEndAsync(), await process.StandardError.ReadToEndAsync());
    }

    private static List<ComposeService> NodesOf(string file)
    {
        using var text = new StringReader(VariableWithDefault().Replace(File.ReadAllText(Path.Combine(Checkout.Root, file)), "\"$1\""));
        var yaml = new DeserializerBuilder().WithNamingConvention(LowerCaseNamingConvention.Instance).IgnoreUnmatchedProperties().Build();
        var services = yaml.Deserialize<ComposeProject>(new MergingParser(new Parser(text))).Services.Values;
        return [.. services.Where(static service => service.Command is ["start", ..])];
    }

    private static BrokerOptions OptionsOf(ComposeService node) => OptionsLoader.Load(new SettingSources
    {
        Environment = node.Environment,
        ConfigFile = node.Command is [_, "--config", var path, ..] ? Path.Combine(Checkout.Root, "hocon", Path.GetFileName(path)) : null,
    }).Options;

    [GeneratedRegex(@"\$\{\w+:-([^}]*)\}")]
    private static partial Regex VariableWithDefault();

    private sealed class ComposeProject
    {
        /// <summary>Gets the mount that the nodes refer to. The deserializer ignores the anchor of an unmatched property.</summary>
        [YamlMember(Alias = "x-tuning", ApplyNamingConventions = false)]
        public object? Tuning { get; init; }

        public Dictionary<string, ComposeService> Services { get; init; } = [];
    }

    private sealed class ComposeService
    {
        public List<string> Entrypoint { get; init; } = [];

        public List<string> Command { get; init; } = [];

        public List<string> Ports { get; init; } = [];

        /// <summary>Gets the mounts: a string for the short syntax, and a dictionary for the long syntax.</summary>
        public List<object> Volumes { get; init; } = [];

        public Dictionary<string, string> Environment { get; init; } = [];
    }
}
