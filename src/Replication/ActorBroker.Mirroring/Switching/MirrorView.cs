using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Mirroring.Switching;

/// <summary>A local topic together with its mirroring state, from one image.</summary>
internal sealed record MirrorView(TopicImage Topic, MirrorTopic Mirror)
{
    public string Name => Topic.Name;

    public MirrorState State => Mirror.State;

    public IEnumerable<TopicPartition> Partitions => Topic.Partitions.Select(partition => new TopicPartition(Name, partition.Index));

    public static List<MirrorView> AllOf(ClusterImage image, ClusterLink link) =>
        [.. image.MirrorsOf(link.Id).Select(mirror => new MirrorView(image.FindTopic(mirror.Id)!, mirror))];

    public MirrorPartition StateOf(TopicPartition partition) => Mirror.PartitionOf(partition.Partition);

    public MirrorChange MoveTo(MirrorState next) => new(Topic.Id, State, next);
}
