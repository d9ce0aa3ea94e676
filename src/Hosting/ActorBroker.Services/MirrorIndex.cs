using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Services;

/// <summary>The mirrors of one cluster image, as the services see them.</summary>
internal sealed class MirrorIndex(ClusterImage image, string registryTopic)
{
    private readonly object source = image.Mirrors;

    public Dictionary<string, MirroredTopic> ByName { get; } =
        image.Mirrors.Values.Select(mirror => Describe(image, mirror, registryTopic)).ToDictionary(static topic => topic.Name);

    public MirroredTopic[] OfSchemas => field ??= [.. ByName.Values.Where(static topic => topic.SchemaContext is not null)];

    public MirroredTopic[] SchemaCopies => field ??=
    [
        .. ByName.Values.Where(topic => topic.SchemaContext is not null
            || (topic.IsRestore && SubjectSource.ContextOfMirror(topic.Name, registryTopic, registryTopic) is not null)),
    ];

    public bool IsOf(ClusterImage other) => ReferenceEquals(other.Mirrors, source);

    private static MirroredTopic Describe(ClusterImage image, MirrorTopic mirror, string registryTopic) =>
        new(image.TopicNames[mirror.Id], mirror.Id.Value, mirror.LinkId, mirror.SourceName, mirror.SourceId.Value)
        {
            Link = image.FindClusterLink(mirror.LinkId)?.Name ?? "",
            SchemaContext = RestoreLink.Owns(mirror)
                ? null
                : SubjectSource.ContextOfMirror(image.TopicNames[mirror.Id], mirror.SourceName, registryTopic),
            IsRestore = RestoreLink.Owns(mirror),
            IsReadOnly = mirror.IsReadOnly,
            IsFailover = mirror.IsFailover,
            SealEpoch = mirror.PartitionOf(0).SwitchOffset < 0 ? -1 : mirror.PartitionOf(0).SealEpoch,
            SwitchOffsets = mirror.Partitions.Where(static entry => entry.Value.SwitchOffset >= 0)
                .ToDictionary(static entry => entry.Key, static entry => entry.Value.SwitchOffset),
            Truncations = mirror.Partitions.Where(static entry => entry.Value.TruncateEpoch >= 0)
                .ToDictionary(static entry => entry.Key, static entry => (entry.Value.TruncateEpoch, entry.Value.TruncateTo)),
            HasAbortedTransactions = mirror.Partitions.Values.Any(static partition => partition.AbortedTransactions > 0),
        };
}
