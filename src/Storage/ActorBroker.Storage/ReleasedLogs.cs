using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage;

/// <summary>
/// Gives the log of a deleted or undeleted topic its new name. One writer releases the log, and the next one claims it, in whichever
/// order the topics that exchange names open their logs. It is thread-safe.
/// </summary>
/// <param name="gate">The lock under which logs are created.</param>
internal sealed class ReleasedLogs(LogManager logs, Lock gate)
{
    /// <summary>The logs without a writer whose names may be outdated. They stay in the checkpoints under those names.</summary>
    private readonly ConcurrentDictionary<TopicIdPartition, Entry> released = new();

    /// <summary>Keeps a log for the writer that <see cref="Claim"/>s it. Its current writer must not use it afterwards.</summary>
    public void Add(PartitionLog log)
    {
        logs.CancelMove(log.Partition);
        released.TryAdd(new(log.TopicId, log.Partition.Partition), new(log));
    }

    /// <summary>Frees a name from another topic's released log, and gives it to this topic's. Call it before opening a log.</summary>
    /// <exception cref="IOException">A log could not be renamed. It is still released.</exception>
    public void Claim(TopicPartition partition, TopicId topicId, LogConfig config)
    {
        if (released.IsEmpty)
        {
            return;
        }

        lock (gate)
        {
            if (logs.Find(partition) is { } other && other.TopicId != topicId
                && released.TryGetValue(new(other.TopicId, partition.Partition), out var occupant))
            {
                Rename(occupant, new(HiddenTopicName.Of(other.TopicId), partition.Partition), other.Config);
            }

            if (released.TryGetValue(new(topicId, partition.Partition), out var own))
            {
                if (logs.Find(partition) is { } stray && stray != own.Log)
                {
                    logs.MarkStray(stray);
                }

                Rename(own, partition, config);
                released.TryRemove(new(topicId, partition.Partition), out _);
            }
        }
    }

    /// <summary>Deletes a partition's released log, if there is one.</summary>
    public void Delete(TopicIdPartition partition)
    {
        if (released.IsEmpty)
        {
            return;
        }

        lock (gate)
        {
            if (!released.TryRemove(partition, out var entry) || entry.Log.Directory.IsOffline)
            {
                return;
            }

            logs.Delete(entry.Log);
            if (entry.Left is not null)
            {
                entry.Log.Placement.Delete(entry.Log.Config.FileDeleteDelayMs);
            }
        }
    }

    private void Rename(Entry entry, TopicPartition name, LogConfig config)
    {
        var log = entry.Log;
        var directory = logs.Directories.First(directory => directory.State == log.Directory);
        directory.ThrowIfNameConflicts(name);
        if (entry.Left is not { } state)
        {
            log.Close();
            entry.Left = state = log.Leave();
        }

        directory.State.Guard(() => directory.Rename(log, name, () => logs.LogsOf(directory), () =>
        {
            log.Placement.TakeNameOf(name);
            entry.Log = PartitionLog.Open(directory.State, name, log.TopicId, config, state, out _);
            entry.Left = null;
            logs.Register(entry.Log);
            logs.Unregister(log);
        }));
    }

    private sealed class Entry(PartitionLog log)
    {
        public PartitionLog Log { get; set; } = log;

        /// <summary>Gets or sets the state of a log that was closed for a rename which then failed, as on a full disk.</summary>
        public OpenState? Left { get; set; }
    }
}
