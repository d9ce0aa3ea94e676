using System.Diagnostics;

namespace HostedConsumersSuite;

/// <summary>A <see cref="WorkerHost"/> in a child process.</summary>
/// <param name="files">The path of its journal and its log, without the extension.</param>
internal sealed class HostProcess(string group, string files, bool isBatch, string[] properties) : IDisposable
{
    private Process? process;
    private long journalLengthAtStart;

    public string Name => Path.GetFileName(files);

    public string Journal => $"{files}.journal";

    public string LogFile => $"{files}.log";

    /// <summary>Gets whether it has handled a record since it was started or continued.</summary>
    public bool IsWorking => JournalLength > journalLengthAtStart;

    /// <summary>Gets whether the process exited without being stopped or killed.</summary>
    public bool HasCrashed => process is { HasExited: true };

    private long JournalLength => File.Exists(Journal) ? new FileInfo(Journal).Length : 0;

    public void Start()
    {
        journalLengthAtStart = JournalLength;
        string[] arguments = [typeof(HostProcess).Assembly.Location, "host", group, Journal, isBatch ? "batch" : "single", .. properties];
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        start.Environment["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0";
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        process = Process.Start(start)!;
        process.OutputDataReceived += Log;
        process.ErrorDataReceived += Log;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public void Signal(string signal)
    {
        journalLengthAtStart = JournalLength;
        using var kill = Process.Start("sh", ["-c", $"kill -s {signal} {process!.Id}"]);
        kill.WaitForExit();
    }

    public async Task StopAsync()
    {
        Signal("TERM");
        await process!.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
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

    private void Log(object sender, DataReceivedEventArgs line)
    {
        lock (this)
        {
            File.AppendAllText(LogFile, line.Data is null ? "" : $"{line.Data}\n");
        }
    }
}
