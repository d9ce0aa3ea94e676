using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// The partitions of each broker, so that a decision about one broker does not scan the whole cluster. An immutable value that is built
/// on demand, and stays valid while only leaders and ISRs change.
/// </summary>
internal sealed class ReplicaIndex
{
    private readonly ImmutableDictionary<string, TopicImage> topics;
    private readonly string[] names;
    private readonly Dictionary<NodeId, List<(int Topic, int Partition)>> byBroker;

    private ReplicaIndex(ImmutableDictionary<string, TopicImage> topics, string[] names, Dictionary<NodeId, List<(int, int)>> byBroker) =>
        (this.topics, this.names, this.byBroker) = (topics, names, byBroker);

    /// <summary>Returns <paramref name="known"/> if it describes the image, and a new index otherwise.</summary>
    public static ReplicaIndex Of(ClusterImage image, ReplicaIndex? known)
    {
        if (known is not null && ReferenceEquals(known.topics, image.Topics))
        {
            return known;
        }

        string[] names = [.. image.Topics.Keys.Order(StringComparer.Ordinal)];
        Dictionary<NodeId, List<(int, int)>> byBroker = [];
        foreach (var (number, name) in names.Index())
        {
            foreach (var partition in image.Topics[name].Partitions)
            {
                // The last leader may have been reassigned since.
                var others = partition.LastKnownElr.IsEmpty ? [] : partition.LastKnownElr.RemoveRange(partition.Replicas);
                foreach (var id in others.IsEmpty ? partition.Replicas : partition.Replicas.AddRange(others))
                {
                    (CollectionsMarshal.GetValueRefOrAddDefault(byBroker, id, out _) ??= []).Add((number, partition.Index));
                }
            }
        }

        return new ReplicaIndex(image.Topics, names, byBroker);
    }

    /// <summary>Returns the index of the image after an event, or null if the event may have moved replicas.</summary>
    public ReplicaIndex? After(ClusterImage before, MetadataEvent change, ClusterImage after) =>
        ReferenceEquals(topics, after.Topics) ? this
        : ReferenceEquals(topics, before.Topics) && change is PartitionChanged { Replicas: null } ? new(after.Topics, names, byBroker)
        : null;

    /// <summary>Returns the partitions of a broker that meet a condition, by topic name and index.</summary>
    public List<(TopicImage Topic, PartitionImage Partition)> Where(NodeId broker, Func<PartitionImage, bool> condition)
    {
        List<(TopicImage, PartitionImage)> found = [];
        foreach (var (number, index) in CollectionsMarshal.AsSpan(byBroker.GetValueOrDefault(broker)))
        {
            var topic = topics[names[number]];
            if (topic.Partitions[index] is var partition && condition(partition))
            {
                found.Add((topic, partition));
            }
        }

        return found;
    }
}
