using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;

namespace ActorBroker;

/// <summary>Detects that the reader of standard output has exited. .NET ignores both SIGPIPE and the console's EPIPE.</summary>
internal static partial class StandardOutputPipe
{
    private const short ErrorOrHangUp = 0x8 | 0x10;

    public static bool IsClosed()
    {
        var request = new PipePollRequest(Descriptor: 1, Events: 0, ReturnedEvents: 0);
        return SystemLibrary.IsLinux && Poll(ref request, 1, timeoutMs: 0) == 1 && (request.ReturnedEvents & ErrorOrHangUp) != 0;
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PipePollRequest request, nuint count, int timeoutMs);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PipePollRequest(int Descriptor, short Events, short ReturnedEvents);
}
