using System.Runtime.InteropServices;

namespace ActorBroker.Start;

/// <summary>What the system or somebody at a terminal says to the program, on each system in its way.</summary>
internal sealed class Signals : IDisposable
{
    /// <summary>Windows ends a process when its handler of one of these returns: the terminal is closed, or the system stops.</summary>
    private static readonly PosixSignal[] LastWords = [PosixSignal.SIGHUP, PosixSignal.SIGTERM];

    private readonly ManualResetEventSlim over = new();
    private readonly List<PosixSignalRegistration> registrations;

    /// <param name="stop">Has the program stop in order; called for SIGTERM, SIGINT and SIGHUP, and for what Windows has in their place.</param>
    public Signals(Action stop)
    {
        PosixSignal[] stopping = OperatingSystem.IsWindows()
            ? [PosixSignal.SIGINT, PosixSignal.SIGQUIT, .. LastWords]
            : [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGHUP];
        registrations = [.. stopping.Select(signal => On(signal, () =>
        {
            stop();
            if (OperatingSystem.IsWindows() && LastWords.Contains(signal))
            {
                over.Wait();
            }
        }))];
    }

    /// <summary>SIGUSR1, whose number is each system's own; null on Windows, which has no such signal.</summary>
    private static PosixSignal? User => OperatingSystem.IsWindows() ? null : (PosixSignal)(OperatingSystem.IsLinux() ? 10 : 30);

    /// <summary>Runs the action on SIGUSR1.</summary>
    public void OnUser(Action action)
    {
        if (User is { } signal)
        {
            registrations.Add(On(signal, action));
        }
    }

    /// <summary>The program has stopped, and may be ended.</summary>
    public void Dispose()
    {
        over.Set();
        registrations.ForEach(static registration => registration.Dispose());
    }

    /// <summary>Runs the action instead of what the signal does by default, which is to end the process.</summary>
    private static PosixSignalRegistration On(PosixSignal signal, Action action) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            action();
        });
}
