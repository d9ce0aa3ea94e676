using System.Collections.Concurrent;
using ActorBroker.Model;

namespace ActorBroker.Mirroring.Following;

/// <summary>
/// What a link has copied since this node started. It distinguishes the link's copies from the offsets and settings of local users.
/// </summary>
internal sealed class CopiedGroups
{
    /// <summary>Gets the timestamps of the last commits, by consumer group and local partition.</summary>
    public ConcurrentDictionary<(string Group, TopicPartition Partition), long> Commits { get; } = new();

    public ConcurrentDictionary<(string Group, TopicPartition Partition), SharePosition> Shares { get; } = new();

    /// <summary>Gets the source's settings by group, with the values that they have in this cluster.</summary>
    public Dictionary<string, Dictionary<string, string>> Settings { get; } = [];
}
