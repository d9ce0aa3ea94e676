using System.Diagnostics;

namespace ActorBroker.Tests.Deploy;

public sealed class LocalClusterCookieTests : IDisposable
{
    private readonly DirectoryInfo scratch = Scratch.Create("launcher-");

    [Fact]
    public async Task Nodes_share_a_private_random_cookie_that_survives_restarts()
    {
        var directory = Path.Combine(scratch.FullName, "a", "cluster");
        var cookie = await StartAsync(directory);

        Assert.Matches("^cluster.cookie=[0-9a-f]{64}$", cookie);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(Path.Combine(directory, "1.settings")).UnixFileMode);
        Assert.Equal(cookie, await StartAsync(directory));
        Assert.NotEqual(cookie, await StartAsync(Path.Combine(scratch.FullName, "b", "cluster")));

        // The second start waited for the first processes, which logged their arguments.
        var arguments = await File.ReadAllTextAsync(Path.Combine(directory, "1.log"));
        Assert.Contains("node.id=1", arguments, StringComparison.Ordinal);
        Assert.DoesNotContain(cookie, arguments, StringComparison.Ordinal);
    }

    public void Dispose() => scratch.Delete(recursive: true);

    private static async Task<string> StartAsync(string directory)
    {
        var script = Path.Combine(Checkout.Root, "deploy", "local-cluster");
        using var process = Process.Start(new ProcessStartInfo(script, ["start", "--nodes", "2", "--dir", directory])
        {
            RedirectStandardOutput = true,
            Environment = { ["ACTORBROKER"] = "echo" },
        })!;
        await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return Assert.Single(
            Directory.GetFiles(directory, "*.settings").SelectMany(File.ReadLines).Distinct(),
            static line => line.StartsWith("cluster.cookie=", StringComparison.Ordinal));
    }
}
