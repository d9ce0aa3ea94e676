using System.Runtime.InteropServices;

namespace ActorBroker.FaultHarness;

/// <summary>An ext4 file system in a file, which can lose its power: the kernel drops all that it has not written, also of the file system's journal. Takes root.</summary>
internal sealed partial class LoopDisk
{
    /// <summary>EXT4_IOC_SHUTDOWN, and its EXT4_GOING_FLAGS_NOLOGFLUSH.</summary>
    private const uint Shutdown = 0x8004587D;
    private const int WithoutFlush = 2;

    private readonly string image;
    private readonly string folder;

    public LoopDisk(string folder, int mebibytes)
    {
        (image, this.folder) = ($"{folder}.ext4", folder);
        CommandLine.Execute("mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0,lazy_journal_init=1", image, $"{mebibytes}M");
        Mount();
    }

    /// <summary>From now on nothing reaches the disk.</summary>
    public void CutPower()
    {
        var (descriptor, how) = (Open(folder, 0), WithoutFlush);
        var error = descriptor < 0 || Control(descriptor, Shutdown, ref how) != 0 ? Marshal.GetLastPInvokeErrorMessage() : null;
        _ = Close(descriptor);
        if (error is not null)
        {
            throw new InvalidOperationException($"{folder} cannot be shut down: {error}");
        }
    }

    /// <summary>Has what had reached the disk. Nobody may have a file open.</summary>
    public void PowerOn()
    {
        CommandLine.Execute("umount", folder);
        Mount();
    }

    private void Mount() => CommandLine.Execute("mount", "-o", "loop", image, folder);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(int descriptor, nuint request, ref int argument);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);
}
