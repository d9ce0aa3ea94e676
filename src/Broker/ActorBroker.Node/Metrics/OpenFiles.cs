using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;

namespace ActorBroker.Node.Metrics;

/// <summary>The file descriptors of the process. .NET's own enumeration asks the system about each entry, which takes longer than all other figures of a scrape together.</summary>
internal static partial class OpenFiles
{
    /// <summary>"." and "..", and the descriptor of the directory itself.</summary>
    private const int NotOpen = 3;

    /// <summary>How many are open; 0 where the system does not tell.</summary>
    public static int Count()
    {
        if (!SystemLibrary.IsLinux)
        {
            return 0;
        }

        var directory = OpenDirectory("/proc/self/fd");
        if (directory == 0)
        {
            return 0;
        }

        var entries = 0;
        while (ReadDirectory(directory) != 0)
        {
            entries++;
        }

        _ = CloseDirectory(directory);
        return entries - NotOpen;
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "opendir", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint OpenDirectory(string path);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "readdir")]
    private static partial nint ReadDirectory(nint directory);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int CloseDirectory(nint directory);
}
