using System.Diagnostics;

namespace ActorBroker.Upgrade;

/// <summary>Runs the <c>actorbroker</c> commands that operators use.</summary>
internal static class CommandLine
{
    public static (bool IsDone, string Output) Run(string program, string bootstrap, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, [.. arguments, "--bootstrap-server", bootstrap])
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
