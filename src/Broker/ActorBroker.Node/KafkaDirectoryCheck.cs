using System.Text;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>Keeps a node from opening a data directory of Apache Kafka, such as the volume of a replaced container.</summary>
internal static class KafkaDirectoryCheck
{
    /// <summary>Changes nothing. Call it before the logs are opened, because that rewrites files.</summary>
    /// <exception cref="LogDirectoryException">A directory belongs to Kafka.</exception>
    public static void Run(IFileSystem files, IEnumerable<string> directories)
    {
        foreach (var directory in directories)
        {
            // Only Kafka's quorum-state lists the voters or names a leader.
            var quorum = Read(files, Path.Combine(directory, "__cluster_metadata-0", "quorum-state"));
            if (quorum.Contains("\"currentVoters\"", StringComparison.Ordinal) || NamesLeader(quorum))
            {
                throw new LogDirectoryException(directory, "it contains Apache Kafka's data, which was left unchanged. Use an empty "
                    + "directory, or convert this one with actorbroker storage import (docs/guides/migrating.md)");
            }

            if (Read(files, Path.Combine(directory, "meta.properties")).Split('\n', StringSplitOptions.TrimEntries).Contains("version=0"))
            {
                throw new LogDirectoryException(directory, "it contains the data of Apache Kafka with ZooKeeper, which was left unchanged. "
                    + "Use an empty directory, and mirror the topics (docs/guides/migrating-live.md)");
            }
        }
    }

    private static bool NamesLeader(string quorum) => quorum.Split("\"leaderId\":") is [_, [>= '0' and <= '9', ..]];

    private static string Read(IFileSystem files, string path)
    {
        try
        {
            return AtomicFile.TryRead(files, path) is { } bytes ? Encoding.UTF8.GetString(bytes) : "";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Opening the logs reports a directory that cannot be read.
            return "";
        }
    }
}
