using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;

namespace ActorBroker.Platform;

/// <summary>
/// Divides the file descriptors of the process (<c>ulimit -n</c>) among their users. POSIX always assigns the lowest free
/// number, so a user that gives up every descriptor at or above a ceiling leaves that range to the others. Nothing has
/// to be counted, and the rule covers all nodes and libraries in the process.
/// </summary>
/// <param name="Limit">The soft limit; <see cref="int.MaxValue"/> if there is none or it is unknown.</param>
internal readonly partial record struct DescriptorBudget(int Limit)
{
    private const int MaxHeadroom = 4096;
    private const int LinuxOpenFiles = 7;
    private const int BsdOpenFiles = 8;

    /// <summary>Gets the budget for the current limit, which an operator can change while the process runs.</summary>
    public static DescriptorBudget Current => new(ReadLimit());

    /// <summary>Gets the ceiling for log files that stay open while they are idle.</summary>
    public int IdleFileCeiling => Limit - (2 * Headroom);

    /// <summary>Gets the ceiling for further connections of a user that has <see cref="MinSocketsPerUser"/>.</summary>
    public int UserCeiling => ClientCeiling - (Headroom / 2);

    public int MinSocketsPerUser => Headroom / 8;

    /// <summary>Gets the ceiling for connections to the ports of AMQP and MQTT, which leaves a reserve for Kafka's clients.</summary>
    public int ServiceCeiling => ClientCeiling - (Headroom / 4);

    /// <summary>Gets the ceiling for connections of Kafka clients and of the console.</summary>
    public int ClientCeiling => Limit - Headroom;

    /// <summary>Gets the ceiling for health probes and scrapes, which must work while clients are rejected.</summary>
    public int MonitoringCeiling => ClientCeiling + (Headroom / 16);

    /// <summary>Gets the ceiling for segments that fetch responses hold open until they are sent.</summary>
    public int FetchCeiling => Limit - (Headroom / 2);

    /// <summary>Gets the ceiling for the first segment of a response, without which its client makes no progress.</summary>
    public int FirstReadCeiling => Limit - (Headroom / 8);

    /// <summary>Gets the maximum number of unauthenticated connections on each of the two ports for other nodes.</summary>
    public int MaxHandshakes => Headroom / 8;

    private int Headroom => Math.Min(Limit / 4, MaxHeadroom);

    /// <summary>Returns whether a descriptor is at or above a ceiling. Windows handles have no such order or limit.</summary>
    public static bool Reaches(SafeHandle? handle, int ceiling) => !OperatingSystem.IsWindows() && handle?.DangerousGetHandle() >= ceiling;

    private static int ReadLimit() =>
        SystemLibrary.IsUnix && Environment.Is64BitProcess
        && GetLimit(OperatingSystem.IsLinux() ? LinuxOpenFiles : BsdOpenFiles, out var limit) == 0
            ? (int)Math.Min(limit.Soft, int.MaxValue)
            : int.MaxValue;

    [UnsupportedOSPlatform("windows")]
    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out ResourceLimit limit);

    [StructLayout(LayoutKind.Sequential, Size = 2 * sizeof(ulong))]
    private readonly record struct ResourceLimit(ulong Soft);
}
