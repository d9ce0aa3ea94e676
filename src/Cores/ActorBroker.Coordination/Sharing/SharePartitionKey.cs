using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>A partition as one share group consumes it. Its text form names its coordinator.</summary>
public readonly record struct SharePartitionKey(string GroupId, TopicIdPartition Partition)
{
    public override string ToString() => $"{GroupId}:{Partition.TopicId}:{Partition.Partition.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Reads the text form; the id of the group may have colons of its own.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out SharePartitionKey key)
    {
        key = default;
        var beforePartition = text?.LastIndexOf(':') ?? -1;
        var beforeTopic = beforePartition > 0 ? text!.LastIndexOf(':', beforePartition - 1) : -1;
        if (beforeTopic <= 0 || !TopicId.TryParse(text![(beforeTopic + 1)..beforePartition], out var topicId)
            || !int.TryParse(text.AsSpan(beforePartition + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var partition))
        {
            return false;
        }

        key = new SharePartitionKey(text[..beforeTopic], new TopicIdPartition(topicId, partition));
        return true;
    }
}
