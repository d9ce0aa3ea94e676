using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>A server that runs as a child process, keeps its data in a scratch folder, and prints a line when it is ready.</summary>
public abstract class ForegroundServer(string readyText) : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(4);

    private Process? process;

    protected string Folder { get; } = Scratch.Create("server-").FullName;

    /// <summary>Kills the server if it is running, and starts it on the same ports and data.</summary>
    public async Task RestartAsync()
    {
        await KillAsync();
        var log = new ConcurrentQueue<string?>();
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        process = Spawn(await PrepareAsync());
        process.OutputDataReceived += OnLine;
        process.ErrorDataReceived += OnLine;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        if (await Task.WhenAny(ready.Task, process.WaitForExitAsync(), Task.Delay(StartTimeout)) != ready.Task)
        {
            await KillAsync();
            throw new InvalidOperationException($"{GetType().Name} did not start: {string.Join('\n', log.TakeLast(20))}");
        }

        void OnLine(object sender, DataReceivedEventArgs line)
        {
            log.Enqueue(line.Data);
            if (line.Data?.Contains(readyText, StringComparison.Ordinal) == true)
            {
                ready.TrySetResult();
            }
        }
    }

    public async Task KillAsync()
    {
        using var running = Interlocked.Exchange(ref process, null);
        running?.Kill(entireProcessTree: true);
        await (running?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await KillAsync();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Creates what the server needs, and returns its command.</summary>
    protected abstract Task<ProcessStartInfo> PrepareAsync();

    protected static async Task RunAsync(ProcessStartInfo command)
    {
        using var tool = Spawn(command);
        var output = await Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.WaitForExitAsync();
        if (tool.ExitCode != 0)
        {
            throw new InvalidOperationException($"{command.FileName} failed: {string.Concat(output)}");
        }
    }

    private static Process Spawn(ProcessStartInfo command)
    {
        command.RedirectStandardOutput = command.RedirectStandardError = true;
        return Process.Start(command)!;
    }
}
