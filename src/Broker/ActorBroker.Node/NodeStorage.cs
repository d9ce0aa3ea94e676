using ActorBroker.Controllers;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>Opens a node's data directories with all logs in them.</summary>
internal static class NodeStorage
{
    /// <exception cref="LogDirectoryException">A directory cannot be used.</exception>
    public static LogManager Open(BrokerOptions options, NodeEnvironment environment, StorageMetrics metrics)
    {
        var openFiles = OpenFileLimit.Bound(options.Storage.MaxOpenFiles);

        // The default is meant to follow the limit of the process.
        if (openFiles < options.Storage.MaxOpenFiles && options.Storage.MaxOpenFiles != new StorageOptions().MaxOpenFiles)
        {
            NodeTrace.FewFiles(environment.Loggers.CreateLogger("ActorBroker.Storage"), options.Storage.MaxOpenFiles, OpenFileLimit.OfProcess, openFiles);
        }

        // A topic's own settings are known only when the metadata is read; its replica brings them.
        var defaults = LogConfigs.From(TopicConfig.From(new Dictionary<string, string>(), options.Topics.Defaults));
        var logs = LogManager.Open(
            new LogManagerOptions
            {
                Directories = options.Storage.DataDirs,
                NodeId = options.Node.Id,
                ClusterId = options.Node.ClusterId,
                NewClusterId = FoundingClusterId.Of(options),
                ConfigOf = partition => partition == MetadataJournal.Partition ? MetadataJournal.Config : defaults,
                RecoveryThreads = options.Storage.RecoveryThreadsPerDataDir,
                MinFreeBytes = options.Storage.MinFreeBytes,
                CommitLogBytes = options.Storage.CommitLogBytes,
                MaxOpenFiles = openFiles,
                FileSystem = environment.Files,
                ProducerMemory = environment.Memory is { } budget ? new(budget) : null,
                ClockMs = () => environment.Clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds(),
            },
            metrics);
        if (options.Cluster.IsClustered)
        {
            DurabilityLedger.RecordLosses(logs);
        }

        return logs;
    }
}
