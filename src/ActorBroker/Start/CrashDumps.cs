using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using ActorBroker.Model;

namespace ActorBroker.Start;

/// <summary>
/// Lets the runtime write a dump of the process when it crashes. The runtime takes that from the environment it was started with, so the program takes its own place once, with the same arguments and process id.
/// </summary>
internal static partial class CrashDumps
{
    private const string Switch = "DOTNET_DbgEnableMiniDump";

    /// <summary>Returns when the runtime was told already, or cannot be.</summary>
    /// <returns>Why there will be no dumps; null when there will be.</returns>
    public static string? Enable(string directory)
    {
        if (Environment.GetEnvironmentVariable(Switch) is not null)
        {
            return null;
        }

        if (!SystemLibrary.IsLinux)
        {
            return "crash-dump-directory works on Linux only";
        }

        if (!Directory.Exists(directory))
        {
            return $"crash-dump-directory: {directory} does not exist, so crash dumps are disabled";
        }

        var variables = new Dictionary<string, string?>
        {
            [Switch] = "1",
            ["DOTNET_DbgMiniDumpType"] = "1",
            ["DOTNET_DbgMiniDumpName"] = Path.Combine(directory, "actorbroker-%p-%t.dmp"),
            ["DOTNET_EnableCrashReport"] = "1",
        };
        foreach (System.Collections.DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            variables.TryAdd((string)variable.Key, (string?)variable.Value);
        }

        // Each argument ends with a zero; the null at the end of both lists ends them.
        var arguments = Encoding.UTF8.GetString(File.ReadAllBytes("/proc/self/cmdline")).Split('\0')[..^1];
        _ = Execute("/proc/self/exe", [.. arguments, null], [.. variables.Select(static variable => $"{variable.Key}={variable.Value}"), null]);
        return $"Failed to restart the process to enable crash-dump-directory: {Marshal.GetLastPInvokeErrorMessage()}";
    }

    /// <summary>Does not return unless it fails.</summary>
    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "execve", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, string?[] environment);
}
