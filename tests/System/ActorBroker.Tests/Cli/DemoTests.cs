using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Tests.Deploy;

namespace ActorBroker.Tests.Cli;

public sealed class DemoTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    // The copy of the program next to the tests lacks the connectors.
    private static readonly string ProgramDirectory = Path.Combine(
        Checkout.Root, "src/ActorBroker",
        AppContext.BaseDirectory[AppContext.BaseDirectory.LastIndexOf("bin/", StringComparison.Ordinal)..]);

    // A comma and a space, because the directory becomes part of a list in the settings.
    private readonly DirectoryInfo scratch = Scratch.Create("demo, with space-");
    private readonly List<Process> processes = [];

    public void Dispose()
    {
        foreach (var process in processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        scratch.Delete(recursive: true);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Its_suggestions_work_and_it_leaves_nothing_behind()
    {
        var abandoned = scratch.CreateSubdirectory("actorbroker-demo-killed");
        await File.WriteAllTextAsync(Path.Combine(abandoned.FullName, "demo.lock"), "");
        var running = scratch.CreateSubdirectory("actorbroker-demo-running");
        await using var held = File.Create(Path.Combine(running.FullName, "demo.lock")); // locks it

        var demo = Start("exec actorbroker demo --port 0 --console-port 0 --json");
        var line = await demo.StandardOutput.ReadLineAsync().WaitAsync(Deadline) ?? await demo.StandardError.ReadToEndAsync();
        Assert.StartsWith("{", line);
        var ready = JsonElement.Parse(line);
        var actions = ready.GetProperty("suggestions").EnumerateArray().Select(static one => $"{one.GetProperty("action")}").ToList();
        var (broker, console) = (ready.GetProperty("bootstrapServer"), ready.GetProperty("console"));

        Assert.Equal(5, actions.Count);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.All });
        Assert.Contains("<title>", await http.GetStringAsync(actions[0]));
        Assert.Contains("\"shop\"", await http.GetStringAsync($"{console}/registry/subjects/orders-value/versions/1/schema"));
        await PrintsAsync(actions[1], @"US +\| +\d+");
        await PrintsAsync(actions[2], @"billing +orders +\d +\d+ +\d+ +[1-9]");
        await PrintsAsync(actions[3], @"ivo\.example\.com|june\(at\)example\.net");
        await PrintsAsync($"actorbroker consume bestsellers --from-beginning --max-messages 1 -b {broker}", "SOLD");
        await PrintsAsync($"cat '{ready.GetProperty("directory")}/files/orders.log'", "id=1001");
        Assert.Equal(4, ready.GetProperty("order").GetArrayLength());
        foreach (var station in ready.GetProperty("order").EnumerateArray())
        {
            await PrintsAsync($"{station.GetProperty("action")}", "42.*grinder");
        }

        await FollowIncidentGuideAsync($"{broker}");
        await PrintsAsync(actions[4], "^$");
        await PrintsAsync($"actorbroker doctor --watch-ms 1 -b {broker}", "connector archive has failed");

        await Start($"kill -TERM {demo.Id}").WaitForExitAsync();
        await demo.WaitForExitAsync().WaitAsync(Deadline);
        Assert.Equal((0, ""), (demo.ExitCode, await demo.StandardError.ReadToEndAsync()));
        Assert.Equal([running.Name], scratch.GetFileSystemInfos().Select(static left => left.Name));
    }

    [Theory]
    [InlineData("--port")]
    [InlineData("--console-port")]
    public async Task A_given_port_that_is_in_use_is_an_error(string option)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();

        var demo = Start($"exec actorbroker demo {option} {((IPEndPoint)other.LocalEndpoint).Port}");

        Assert.Contains($"Choose another {option}.", await demo.StandardError.ReadToEndAsync().WaitAsync(Deadline));
        await demo.WaitForExitAsync();
        Assert.Equal(1, demo.ExitCode);
        Assert.Empty(scratch.GetFileSystemInfos());
    }

    /// <summary>Runs each command of the guide, and looks for the text of its comment in the output.</summary>
    private async Task FollowIncidentGuideAsync(string broker)
    {
        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/guides/incidents.md"));
        var steps = Regex.Matches(guide, "^    (?<command>.*actorbroker .*?)(?: +# (?<output>.*))?$", RegexOptions.Multiline);
        Assert.NotEmpty(steps);
        foreach (Match step in steps)
        {
            var (command, expected) = ($"{step.Groups["command"]} -b {broker}", step.Groups["output"].Value);
            if (Regex.IsMatch(command, "doctor|describe|consume|list"))
            {
                await PrintsAsync(command, Regex.Escape(expected));
                continue;
            }

            var process = Start($"{command} 2>&1");
            var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(Deadline);
            await process.WaitForExitAsync();
            Assert.True(process.ExitCode == 0 && output.Contains(expected, StringComparison.Ordinal), $"{command}: {output}");
        }
    }

    private async Task PrintsAsync(string command, string pattern)
    {
        var waited = Stopwatch.StartNew();
        string output;
        do
        {
            output = await Start($"{command} 2>&1").StandardOutput.ReadToEndAsync().WaitAsync(Deadline);
        }
        while (!Regex.IsMatch(output, pattern) && waited.Elapsed < Deadline);

        Assert.Matches(pattern, output);
    }

    private Process Start(string command)
    {
        var start = new ProcessStartInfo("sh", ["-c", command])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = scratch.FullName,
            Environment =
            {
                ["DOTNET_ROOT"] = ScriptRun.DotnetRoot,
                ["TMPDIR"] = scratch.FullName,
                ["PATH"] = $"{ProgramDirectory}:{Environment.GetEnvironmentVariable("PATH")}",

                // A demo must not use a real node's settings.
                ["ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR"] = "3",
            },
        };
        processes.Add(Process.Start(start)!);
        return processes[^1];
    }
}
