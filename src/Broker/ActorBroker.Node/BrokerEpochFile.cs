using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>
/// <c>broker-epoch</c> in the first log directory: the last registration of this broker. A process that died without its machine has lost nothing of
/// what it had written, so its next incarnation may say that it continues that registration, as after an orderly stop (KIP-966).
/// </summary>
internal static class BrokerEpochFile
{
    /// <summary>The registration whose records are all still here; -1 when some may be lost.</summary>
    public static BrokerEpoch Previous(LogManager logs)
    {
        if (logs.Directories.All(directory => directory.WasCleanShutdown))
        {
            return new BrokerEpoch(logs.Directories.Max(directory => directory.PreviousBrokerEpoch));
        }

        return logs.Directories.All(directory => !directory.LostPower) && AtomicFile.TryReadText(logs.Directories[0].State.FileSystem, PathIn(logs)) is { } text
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            ? new BrokerEpoch(epoch)
            : new BrokerEpoch(-1);
    }

    /// <summary>Keeps a registration for the next start.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Write(LogManager logs, BrokerEpoch epoch)
    {
        var (files, text) = (logs.Directories[0].State.FileSystem, epoch.Value.ToString(CultureInfo.InvariantCulture));
        try
        {
            AtomicFile.WriteText(files, PathIn(logs), text, sync: false);
        }
        catch (DiskFullException)
        {
            // With the outdated epoch, the controller treats a crash of this process like a power failure.
        }
    }

    private static string PathIn(LogManager logs) => Path.Combine(logs.Directories[0].Path, LogFileNames.BrokerEpoch);
}
