using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;

namespace ActorBroker.Storage.Files;

/// <summary>Reads the attributes of a file that a rename or a change of its owner retains, but a copy does not.</summary>
internal static partial class FileIdentity
{
    private const int CurrentDirectory = -100;
    private const uint BirthTimeMask = 0x800;
    private const int StatxBytes = 256;
    private const int BirthTimeAt = 80;
    private const int TimestampBytes = 12;

    /// <summary>Returns null if the file system reports no creation time. Inode numbers are reused, and not always stable.</summary>
    public static string? Of(string path)
    {
        if (!SystemLibrary.IsLinux)
        {
            // On Linux, .NET reports the time of the last change instead.
            return OperatingSystem.IsLinux() ? null : $"{File.GetCreationTimeUtc(path).Ticks}";
        }

        Span<byte> status = stackalloc byte[StatxBytes];
        try
        {
            return Statx(CurrentDirectory, path, 0, BirthTimeMask, status) == 0 && (MemoryMarshal.Read<uint>(status) & BirthTimeMask) != 0
                ? Convert.ToHexStringLower(status.Slice(BirthTimeAt, TimestampBytes))
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> status);
}
