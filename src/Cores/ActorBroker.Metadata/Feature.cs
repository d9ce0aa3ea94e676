using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>What the nodes of a cluster agree on by its level (KIP-584), so that the cluster can be at an older one than its programs.</summary>
/// <param name="MinLevel">The oldest level that this program knows.</param>
/// <param name="MaxLevel">The newest one, at which a new cluster begins.</param>
/// <param name="UnwrittenLevel">
/// That of a cluster whose metadata have none: the newest of version 0.1.0, which wrote none for new clusters. It never changes, or clusters would be at another level as soon as one of their
/// nodes runs a new program.
/// </param>
public sealed record Feature(string Name, short MinLevel, short MaxLevel, short UnwrittenLevel)
{
    /// <summary>How producers and brokers speak about transactions (KIP-890).</summary>
    public static Feature TransactionVersion { get; } = new("transaction.version", 0, 2, 2);

    /// <summary>Which groups there are: from 1 on also those of consumers that the coordinator assigns (KIP-848).</summary>
    public static Feature GroupVersion { get; } = new("group.version", 0, 1, 1);

    /// <summary>Whether there are share groups (KIP-932). Kafka needs level 2 for dead letters; here level 1 writes them too.</summary>
    public static Feature ShareVersion { get; } = new("share.version", 0, 2, 1);

    /// <summary>Whether the coordinator assigns the tasks of applications of Kafka Streams (KIP-1071).</summary>
    public static Feature StreamsVersion { get; } = new("streams.version", 0, 1, 1);

    /// <summary>What may be written into the metadata, by the numbers of Kafka's releases: see <see cref="MetadataLevel"/>. It only goes up.</summary>
    public static Feature MetadataVersion { get; } = new("metadata.version", MetadataLevel.First, MetadataLevel.ControllerUnregistration, MetadataLevel.First);

    /// <summary>
    /// Gets the feature that allows cluster links, and from level 2 restores that preserve offsets. Kafka and earlier versions cannot
    /// read their metadata records.
    /// </summary>
    internal static Feature MirrorVersion { get; } = new("mirror.version", 0, 2, 0);

    /// <summary>Gets the feature that allows tiered storage. Earlier versions cannot read its catalog or its logs.</summary>
    internal static Feature TieringVersion { get; } = new("tiering.version", 0, 1, 0);

    /// <summary>
    /// Gets the feature whose level 1 allows the services' stored formats and messages that release 0.5.0 cannot read. Level 2 allows
    /// longer leases than the workers of 1.0.0 wait for, the queues of stopped bindings, the owners of groups, steering groups,
    /// and undeleting and protecting topics.
    /// </summary>
    internal static Feature ServicesVersion { get; } = new("services.version", 0, 2, 0);

    /// <summary>What every cluster of this program has, and what cannot be taken away: voters that change at run time (KIP-853), eligible leader replicas (KIP-966).</summary>
    private static ImmutableArray<Feature> Constant { get; } = [new("kraft.version", 1, 1, 1), new("eligible.leader.replicas.version", 1, 1, 1)];

    public static ImmutableArray<Feature> All { get; } =
    [
        GroupVersion, ShareVersion, StreamsVersion, TransactionVersion, MetadataVersion, MirrorVersion, TieringVersion, ServicesVersion,
        .. Constant,
    ];

    /// <summary>What this program knows, as its registration says it.</summary>
    public static ImmutableArray<FeatureRange> Ranges { get; } =
        [.. All.Select(static feature => new FeatureRange(feature.Name, feature.MinLevel, feature.MaxLevel))];

    /// <summary>The levels that a broker knows.</summary>
    /// <param name="told">What its registration says; nothing from version 0.1.0, which knew what stands for no level.</param>
    public FeatureRange RangeOf(ImmutableArray<FeatureRange> told) =>
        told.IsEmpty ? new FeatureRange(Name, 0, UnwrittenLevel) : told.FirstOrDefault(range => range.Name == Name) ?? new FeatureRange(Name, 0, 0);
}

/// <summary>The levels of a feature that a program knows.</summary>
public sealed record FeatureRange(string Name, short Min, short Max);

/// <summary>The levels of <see cref="Feature.MetadataVersion"/>: from which one on the metadata may say what. The numbers are those of the release of Kafka whose records say the same.</summary>
public static class MetadataLevel
{
    /// <summary>Kafka's 4.2-IV1: all that version 0.1.0 reads.</summary>
    public const short First = 29;

    /// <summary>Kafka's 4.3-IV0: log directories that get no new replicas (KIP-1066).</summary>
    public const short CordonedDirectories = 30;

    /// <summary>Kafka's 4.4-IV1: ACL host ranges are validated.</summary>
    public const short AclHostRanges = 32;

    /// <summary>Kafka's 4.4-IV2: controllers can be unregistered (KIP-1312).</summary>
    public const short ControllerUnregistration = 33;
}
