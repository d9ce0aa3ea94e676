using System.Text.Json;

namespace ActorBroker.Tests.Cli;

public sealed class ConfigsCheckTests : IDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("configs-check-");

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("akka.cluster.gossip-interval = 200ms", 0, 0)]
    [InlineData("akka.cluster.gosip-interval = 200ms", 0, 1)]
    [InlineData("akka.cluster.gossip-interval = 1 sec", 1, 1)]
    [InlineData("actorbroker.topics.num-partitons = 3", 1, 1)]
    [InlineData("actorbroker {", 1, 1)]
    public async Task An_error_fails_and_with_strict_so_does_a_warning(string text, int exitCode, int strictExitCode)
    {
        var file = Write("tuning.conf", text);

        var (plain, strict) = (await CommandRun.Of("configs", "check", file), await CommandRun.Of("configs", "check", file, "--strict"));

        Assert.Equal((exitCode, strictExitCode), (plain.ExitCode, strict.ExitCode));
        Assert.Equal(strictExitCode == 1, strict.Out.Contains($"{file}:1:", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Files_of_both_formats_are_checked_together()
    {
        string[] files = [Write("a.conf", "akka.loglevel = LOUD"), Write("b.conf", "akka.typo = 1"), Write("c.properties", "node.id=one")];

        var run = await CommandRun.Of(["configs", "check", .. files, "--json"]);

        var report = JsonDocument.Parse(run.Out).RootElement;
        Assert.Equal((1, false), (run.ExitCode, report.GetProperty("valid").GetBoolean()));
        Assert.Equal((2, 1), (report.GetProperty("errors").GetArrayLength(), report.GetProperty("warnings").GetArrayLength()));
    }

    [Fact]
    public async Task A_missing_key_store_is_an_error()
    {
        var file = Write("tls.properties", "listeners=SSL://:9093\nssl.keystore.location=absent.pem");

        var run = await CommandRun.Of("configs", "check", file);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("absent.pem does not exist", run.Out, StringComparison.Ordinal);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(directory.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
