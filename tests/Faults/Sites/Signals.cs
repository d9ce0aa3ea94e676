using System.Runtime.InteropServices;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>Linux's signals, with their numbers.</summary>
internal enum Signal
{
    Kill = 9,
    Terminate = 15,
    Resume = 18,
    Pause = 19,
}

/// <summary>Sends signals directly, because the launcher takes too long for a brief or simultaneous fault.</summary>
internal static partial class Signals
{
    /// <summary>After <see cref="Signal.Kill"/>, also waits until the processes have closed their files.</summary>
    public static void Send(Signal signal, LaunchedProcess[] processes)
    {
        foreach (var process in processes)
        {
            _ = Kill(process.Id, (int)signal);
        }

        while (signal == Signal.Kill && processes.Any(static process => Directory.Exists($"/proc/{process.Id}")))
        {
            Thread.Sleep(1);
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int processId, int signal);
}
