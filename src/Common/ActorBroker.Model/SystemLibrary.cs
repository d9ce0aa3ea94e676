using System.Runtime.Versioning;

namespace ActorBroker.Model;

/// <summary>
/// Whether the functions of the system's own C library are called. Each such call has a way beside it that .NET offers on every system, and which is taken where there is no such library.
/// The environment variable <see cref="Switch"/> has all of them taken everywhere, to test them, or to find out whether a call is at fault.
/// </summary>
public static class SystemLibrary
{
    /// <summary>Set to 1, no function of the C library is called.</summary>
    public const string Switch = "ACTORBROKER_MANAGED";

    /// <summary>Never changes, so that the compiler leaves out the way that is not taken.</summary>
    private static readonly bool IsOff = Environment.GetEnvironmentVariable(Switch) == "1";

    /// <summary>Whether Linux's own calls are there, with glibc as well as with musl.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool IsLinux => OperatingSystem.IsLinux() && !IsOff;

    /// <summary>Whether those are there that Linux and macOS have in common.</summary>
    [UnsupportedOSPlatformGuard("windows")]
    public static bool IsUnix => !OperatingSystem.IsWindows() && !IsOff;
}
