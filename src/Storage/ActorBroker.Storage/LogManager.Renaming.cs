using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Storage;

/// <summary>
/// Gives the log of a deleted or undeleted topic its new name. One writer releases the log, and the next one claims it, in whichever
/// order the topics that exchange names open their logs.
/// </summary>
public sealed partial class LogManager
{
    /// <summary>The logs without a writer whose names may be outdated. They stay in the checkpoints under those names.</summary>
    private readonly ConcurrentDictionary<TopicIdPartition, PartitionLog> released = new();

    /// <summary>Keeps a log for the writer that <see cref="Claim"/>s it. Its current writer must not use it afterwards.</summary>
    internal void Release(PartitionLog log)
    {
        CancelMove(log.Partition);
        released.TryAdd(new(log.TopicId, log.Partition.Partition), log);
    }

    /// <summary>Frees a name from another topic's released log, and gives it to this topic's. Call it before opening a log.</summary>
    /// <exception cref="IOException">A log could not be renamed. It is still released.</exception>
    internal void Claim(TopicPartition partition, TopicId topicId, LogConfig config)
    {
        if (released.IsEmpty)
        {
            return;
        }

        HashSet<LogDirectory> changed = [];
        lock (createGate)
        {
            if (Find(partition) is { } other && other.TopicId != topicId && released.ContainsKey(new(other.TopicId, partition.Partition)))
            {
                var hidden = new TopicPartition(HiddenTopicName.Of(other.TopicId), partition.Partition);
                released[new(other.TopicId, partition.Partition)] = Rename(other, hidden, other.Config, changed);
            }

            if (released.TryGetValue(new(topicId, partition.Partition), out var own))
            {
                if (Find(partition) is { } stray && stray != own)
                {
                    MarkStray(stray);
                }

                Rename(own, partition, config, changed);
                released.TryRemove(new(topicId, partition.Partition), out _);
            }
        }

        // After a crash, an entry under the earlier name would be reported as a lost log.
        foreach (var directory in changed)
        {
            directory.Use(d =>
            {
                d.WriteRecoveryPoints(LogsOf(d));
                d.WriteHighWatermarks(LogsOf(d));
            });
        }
    }

    /// <summary>Deletes a partition's released log, if there is one.</summary>
    internal void DeleteReleased(TopicIdPartition partition)
    {
        if (released.IsEmpty)
        {
            return;
        }

        lock (createGate)
        {
            if (released.TryRemove(partition, out var log) && !log.Directory.IsOffline)
            {
                Delete(log);
            }
        }
    }

    private PartitionLog Rename(PartitionLog log, TopicPartition name, LogConfig config, HashSet<LogDirectory> changed)
    {
        var directory = directories.Find(directory => directory.State == log.Directory)!;
        directory.ThrowIfNameConflicts(name);
        var state = log.CloseForRenaming();
        PartitionLog? renamed = null;
        directory.State.Guard(() => directory.Rename(log, name, () => LogsOf(directory), () =>
        {
            log.MoveTo(name);
            renamed = PartitionLog.Open(directory.State, name, log.TopicId, config, state, out _);
            Register(renamed);
            Unregister(log);
        }));
        changed.Add(directory);
        return renamed!;
    }
}
