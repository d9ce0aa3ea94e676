using System.Diagnostics;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>Runs one of Apache Kafka's own test clients, from the download in KAFKA_HOME.</summary>
internal static class KafkaToolProcess
{
    /// <param name="onLine">Receives each line of the tool's standard output and error.</param>
    /// <exception cref="IOException">The tool has failed.</exception>
    public static async Task RunAsync(string tool, string[] arguments, Action<string> onLine, CancellationToken stop)
    {
        var start = new ProcessStartInfo(KafkaTool.ScriptPath("tool"), [$"org.apache.kafka.tools.{tool}", .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["KAFKA_TIER"] = "1" },
        };
        using var process = Process.Start(start)!;
        await using var killing = stop.Register(process.Kill);
        var lastError = "";
        await Task.WhenAll(ReadAsync(process.StandardOutput), ReadAsync(process.StandardError), process.WaitForExitAsync(stop));
        if (process.ExitCode != 0)
        {
            throw new IOException($"{tool} exited with {process.ExitCode}: {lastError}");
        }

        async Task ReadAsync(StreamReader output)
        {
            while (await output.ReadLineAsync(stop) is { } line)
            {
                lastError = output == process.StandardError && !line.StartsWith('\t') ? line : lastError;
                onLine(line);
            }
        }
    }
}
