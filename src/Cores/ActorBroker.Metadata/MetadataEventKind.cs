using System.Collections.Frozen;
using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>What the cluster image has to know of a kind of event.</summary>
public sealed class MetadataEventKind
{
    private readonly Func<ClusterImage, MetadataEvent, ClusterImage> apply;
    private readonly Func<ClusterImage, ClusterImage, IEnumerable<MetadataEvent>> difference;

    private MetadataEventKind(Type type, Func<ClusterImage, MetadataEvent, ClusterImage> apply, Func<ClusterImage, ClusterImage, IEnumerable<MetadataEvent>> difference)
    {
        (Type, this.apply, this.difference) = (type, apply, difference);
    }

    /// <summary>The event's class.</summary>
    public Type Type { get; }

    /// <summary>Declares a kind whose traces in an image are told by events.</summary>
    /// <param name="apply">The image after the event. Throws <see cref="ArgumentException"/> for one that does not fit the image.</param>
    /// <param name="difference">The events that tell what is different in the second image. A snapshot has those between <see cref="ClusterImage.Empty"/> and its image.</param>
    internal static MetadataEventKind Of<TEvent>(Func<ClusterImage, TEvent, ClusterImage> apply, Func<ClusterImage, ClusterImage, IEnumerable<MetadataEvent>> difference)
        where TEvent : MetadataEvent => new(typeof(TEvent), (image, change) => apply(image, (TEvent)change), difference);

    /// <summary>Declares a kind whose traces are told by the events of another kind, as a change of a partition is by the partition.</summary>
    internal static MetadataEventKind Of<TEvent>(Func<ClusterImage, TEvent, ClusterImage> apply)
        where TEvent : MetadataEvent => Of(apply, static (_, _) => []);

    internal ClusterImage Apply(ClusterImage image, MetadataEvent change) => apply(image, change);

    internal IEnumerable<MetadataEvent> Difference(ClusterImage before, ClusterImage after) => difference(before, after);
}

/// <summary>The kinds of metadata events.</summary>
public static class MetadataEventKinds
{
    private static readonly FrozenDictionary<Type, MetadataEventKind> ByType;

    static MetadataEventKinds() => ByType = All.ToFrozenDictionary(static kind => kind.Type);

    /// <summary>All of them, in the order in which a snapshot tells of them.</summary>
    public static ImmutableArray<MetadataEventKind> All { get; } =
    [
        .. FeatureEvents.Kinds,
        .. BrokerEvents.Kinds,
        .. ControllerRegistrationEvents.Kinds,
        .. TopicEvents.Kinds,
        RenameEvents.Kind,
        .. ConfigEvents.Kinds,
        .. ProducerIdEvents.Kinds,
        .. QuotaEvents.Kinds,
        .. CredentialEvents.Kinds,
        .. TokenEvents.Kinds,
        .. AclEvents.Kinds,
        .. MirrorEvents.Kinds,
        .. TieringEvents.Kinds,
    ];

    /// <exception cref="ArgumentException">The event's class is not declared.</exception>
    internal static MetadataEventKind Of(MetadataEvent change) => ByType.TryGetValue(change.GetType(), out var kind)
        ? kind
        : throw new ArgumentException($"unknown metadata event {change.GetType().Name}", nameof(change));
}
