using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>An operator unregistered a controller (KIP-1312).</summary>
internal sealed record ControllerUnregistered(NodeId Id) : MetadataEvent;

/// <summary>An unregistered controller is in use again.</summary>
internal sealed record ControllerReregistered(NodeId Id) : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>Gets the controllers that were unregistered. Every other configured controller counts as registered.</summary>
    public ImmutableHashSet<NodeId> UnregisteredControllers { get; init; } = [];
}

/// <summary>The events that change <see cref="ClusterImage.UnregisteredControllers"/>.</summary>
internal static class ControllerRegistrationEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<ControllerUnregistered>(
            static (image, change) => image with { UnregisteredControllers = image.UnregisteredControllers.Add(change.Id) },
            static (before, after) => OnlyIn(after, before).Select(static id => new ControllerUnregistered(id))),
        MetadataEventKind.Of<ControllerReregistered>(
            static (image, change) => image with { UnregisteredControllers = image.UnregisteredControllers.Remove(change.Id) },
            static (before, after) => OnlyIn(before, after).Select(static id => new ControllerReregistered(id))),
    ];

    private static ImmutableHashSet<NodeId> OnlyIn(ClusterImage image, ClusterImage other) =>
        image.UnregisteredControllers.Except(other.UnregisteredControllers);
}
