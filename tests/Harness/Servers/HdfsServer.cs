using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>A name node and a data node, from the launcher that <c>CONNECTOR_PEERS</c> names.</summary>
public sealed class HdfsServer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(4);

    private readonly DirectoryInfo directory = Scratch.Create("hdfs-");
    private readonly Process process;

    private HdfsServer() => process = Process.Start(new ProcessStartInfo(Launcher!, ["hdfs", directory.FullName, $"{Port}"])
    {
        RedirectStandardOutput = true,
        RedirectStandardError = true,
        Environment = { ["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC" },
    })!;

    public static bool IsAvailable => !string.IsNullOrEmpty(Launcher);

    /// <summary>The name node's WebHDFS port. The user that runs the tests is the superuser.</summary>
    public int Port { get; } = FreePorts.With(1, 2, 3, 4);

    private static string? Launcher => Environment.GetEnvironmentVariable("CONNECTOR_PEERS");

    public static async Task<HdfsServer> StartAsync()
    {
        var server = new HdfsServer();
        var errors = server.process.StandardError.ReadToEndAsync();
        using var timeout = new CancellationTokenSource(StartTimeout);
        await using var watchdog = timeout.Token.Register(server.process.Kill);
        while (await server.process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line == "ready")
            {
                return server;
            }
        }

        var log = await errors;
        await server.DisposeAsync();
        throw new InvalidOperationException($"HDFS did not start: {log}");
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        directory.Delete(recursive: true);
    }
}
