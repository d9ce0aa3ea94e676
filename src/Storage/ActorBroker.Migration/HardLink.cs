using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;

namespace ActorBroker.Migration;

/// <summary>A second name for a file.</summary>
internal static partial class HardLink
{
    /// <returns>False where the system, or the two places, cannot have one.</returns>
    public static bool TryCreate(string existing, string path) => SystemLibrary.IsUnix && Link(existing, path) == 0;

    [UnsupportedOSPlatform("windows")]
    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string path);
}
