using System.Diagnostics;

namespace ActorBroker.FaultHarness;

/// <summary>Runs the commands that operators use.</summary>
internal static class CommandLine
{
    public static (bool IsDone, string Output) Run(string program, string bootstrap, params string[] arguments) =>
        Capture(program, [.. arguments, "--bootstrap-server", bootstrap]);

    /// <summary>Runs a command that needs no cluster.</summary>
    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public static void Execute(string program, params string[] arguments)
    {
        var (isDone, output) = Capture(program, arguments);
        if (!isDone)
        {
            throw new InvalidOperationException($"Failed to run '{program} {string.Join(' ', arguments)}': {output}");
        }
    }

    private static (bool IsDone, string Output) Capture(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        var output = process.StandardOutput.ReadToEnd() + process.StandardError.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode == 0, output.Trim());
    }
}
