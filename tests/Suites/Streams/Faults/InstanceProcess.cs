using System.Diagnostics;

namespace StreamsSuite;

/// <summary>An instance of the application in a child process.</summary>
internal sealed class InstanceProcess(string bootstrap, int number, string directory, string protocol) : IDisposable
{
    private Process? process;
    private volatile bool hasRunTask;

    public string Name => $"instance {number}";

    public string StateDirectory => Path.Combine(directory, $"state-{number}");

    public string LogFile => Path.Combine(directory, $"instance-{number}.log");

    public bool HasRunTask => hasRunTask;

    /// <summary>Gets whether the process exited without being stopped or killed.</summary>
    public bool HasCrashed => process is { HasExited: true };

    public void Start()
    {
        string[] arguments =
            [typeof(InstanceProcess).Assembly.Location, "fault-instance", bootstrap, $"{number}", StateDirectory, protocol];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardError = true };
        start.Environment["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0";
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        process = Process.Start(start)!;
        process.ErrorDataReceived += (_, line) =>
        {
            hasRunTask |= line.Data?.Contains("is running", StringComparison.Ordinal) == true;
            File.AppendAllText(LogFile, $"{line.Data ?? "--- exited"}\n");
        };
        process.BeginErrorReadLine();
    }

    public void Signal(string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -s {signal} {process!.Id}"]);
        kill.WaitForExit();
    }

    public async Task StopAsync()
    {
        process!.StandardInput.Close();
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{Name} exited with {process.ExitCode}; see {LogFile}");
        }

        Kill();
    }

    public void Kill()
    {
        process?.Kill();
        process?.WaitForExit();
        process?.Dispose();
        process = null;
    }

    public void Dispose() => Kill();
}
