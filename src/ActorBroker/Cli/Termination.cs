using System.CommandLine;
using System.Runtime.InteropServices;

namespace ActorBroker.Cli;

/// <summary>Lets a command end in order on SIGINT, SIGTERM and SIGHUP. One that is done before it ever waits, as most that only ask something, is spared the time that this takes: signals end it at once.</summary>
internal static class Termination
{
    /// <summary>How long a command may take to end after it was told to.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public static Task<int> RunAsync(ParseResult command, InvocationConfiguration settings)
    {
        var stopping = new CancellationTokenSource();
        var running = command.InvokeAsync(settings, stopping.Token);

        // A Connect worker limits its own shutdown, in which its tasks commit their offsets. So does the demo's node.
        var timeout = command.CommandResult.Command.Name is "connect" or "demo" ? Timeout.InfiniteTimeSpan : Patience;
        return running.IsCompleted ? running : EndInOrderAsync(running, stopping, timeout);
    }

    private static async Task<int> EndInOrderAsync(Task<int> running, CancellationTokenSource stopping, TimeSpan timeout)
    {
        var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, ExitCode.Interrupted));
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, ExitCode.Terminated));
        using var onHangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => Stop(signal, ExitCode.HungUp));
        return await await Task.WhenAny(running, ended.Task);

        void Stop(PosixSignalContext signal, int exitCode)
        {
            signal.Cancel = true;
            stopping.Cancel();
            if (!((IAsyncResult)running).AsyncWaitHandle.WaitOne(timeout))
            {
                ended.TrySetResult(exitCode);
            }
        }
    }
}
